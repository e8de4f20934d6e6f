import { splitHosts } from './servers.ts';

export interface LdapUrl {
  /** In its usual spelling, which every reader of URLs takes for this host. */
  readonly url: string;
  readonly isSecure: boolean;
  readonly host: string;
  /** The host, with its port unless that is one of LDAP's two. So it stays the same if TLS is switched on. */
  readonly server: string;
}

/** Reads "ldaps://a.example, ldap://b.example:1389". An invalid URL is undefined. */
export function readLdapUrls(text: string): readonly (LdapUrl | undefined)[] {
  return text.split(',').map((item) => {
    const [, scheme, name = '', port = ''] =
      /^(ldaps?):\/\/(\[[^\]]+\]|[^/:]+)(:\d+)?\/?$/.exec(item.trim()) ?? [];
    // Only the hosts of the web's schemes are converted to lower case and to ASCII.
    if (!URL.canParse(`https://${name}`) || !URL.canParse(`https://host${port}`)) return undefined;
    const { hostname } = new URL(`https://${name}`);
    return {
      url: `${scheme}://${hostname}${port}`,
      isSecure: scheme === 'ldaps',
      host: splitHosts(hostname)?.[0]?.host ?? hostname,
      server: hostname + (/^:(?:389|636)$/.test(port) ? '' : port),
    };
  });
}
