import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';

/** The logos in `style/logos.css`, each with the types and host names that it stands for. */
const LOGOS = Object.entries({
  github: /^(gh|github|(.*\.)?github\.com)$/,
  gitlab: /^(gitlab|(.*\.)?gitlab\.com)$/,
  vercel: /^(vercel-project|(.*\.)?vercel\.com)$/,
  aws: /^(aws(-\w+)?|.*\.amazonaws\.com)$/,
  google: /^(gcp(-\w+)?|.*\.googleapis\.com)$/,
  azure: /^(azure(-\w+)?|.*\.azure\.(com|net))$/,
  kubernetes: /^(k8s|kubernetes)$/,
  slack: /^(.*\.)?slack\.com$/,
  postgresql: /^postgresql[\w-]*$/,
  mysql: /^mysql[\w-]*$/,
  redis: /^redis[\w-]*$/,
});

/** Types that belong to no company. */
const ICONS = new Map<string, IconName>([
  ['userpass', 'person'],
  ['approle', 'program'],
  ['oidc', 'door'],
  ['jwt', 'secret'],
  ['ldap', 'people'],
  ['cert', 'certificate'],
  ['emergency', 'alarm'],
  ['kv-v1', 'folder'],
  ['kv-v2', 'folder'],
  ['pki', 'certificate'],
  ['acme', 'certificate'],
  ['database', 'database'],
  ['transit', 'secret'],
  ['ssh', 'terminal'],
  ['kmip', 'lock'],
  ['totp', 'rotate'],
]);

/**
 * The logo of a service, or else an icon. It is decoration: the text beside it names the service.
 * @param props.of the type of a destination, auth method or database, or a host name.
 */
export function Logo(props: { readonly of: string; readonly children?: ComponentChildren }) {
  const { of, children } = props;
  const [name] = LOGOS.find(([, pattern]) => pattern.test(of)) ?? [];
  const logo = (
    <span class="logo" data-logo={name}>
      {name === undefined && <Icon name={ICONS.get(of) ?? 'plug'} />}
    </span>
  );
  if (children === undefined) return logo;
  return (
    <span class="with-logo">
      {logo}
      {children}
    </span>
  );
}
