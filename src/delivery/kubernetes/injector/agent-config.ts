import {
  type Consistency,
  formatConsistency,
  type Payload,
  type TrustedCa,
} from '../../../lib/index.ts';
import { compileTemplate } from '../compile-template.ts';
import { annotationNamed, type PodSettings, type WantedFile } from './annotations.ts';

/** Paths in the container of the agent. */
export const agentPaths = {
  /** The configuration, from annotations of the pod. */
  config: '/strongroom/config',
  /** The token with which the pod logs in to the vault. */
  token: '/strongroom/identity',
  tls: '/vault/tls',
} as const;
/** The file that the agent creates once all secrets are written. The other containers start then. */
export const READY = `${agentPaths.token}-ready/written`;

export interface InjectorDefaults {
  /** The vault's nodes. The agent uses the first one that answers. */
  readonly addresses: readonly string[];
  /** CA certificate of the vault. The pod gets it with its configuration. */
  readonly ca: TrustedCa | undefined;
  readonly consistency?: Consistency | undefined;
}

/** The configuration of the agent in a pod, in the format of `vault agent`. */
export function agentConfig(podSettings: PodSettings, defaults: InjectorDefaults): Payload {
  const { role, authPath, namespace, files, folder, injectsToken, isOnce, logLevel } = podSettings;
  const { metricsPort, consistency = defaults.consistency } = podSettings;
  const ca =
    podSettings.caCert ?? (defaults.ca === undefined ? undefined : `${agentPaths.config}/ca.pem`);
  const sink = { type: 'file', config: { path: `${folder}/token`, mode: FILE_MODE } };
  return {
    vault: {
      address: podSettings.address ?? defaults.addresses.join(),
      ...(consistency === undefined ? {} : { consistency: formatConsistency(consistency) }),
      ...(ca === undefined ? {} : { ca_cert: ca }),
      ...(podSettings.serverName === undefined ? {} : { tls_server_name: podSettings.serverName }),
      ...(podSettings.skipsVerification ? { tls_skip_verify: true } : {}),
    },
    auto_auth: {
      method: {
        type: 'kubernetes',
        mount_path: authPath,
        ...(namespace === undefined ? {} : { namespace }),
        config: { role, token_path: `${agentPaths.token}/token` },
      },
      ...(injectsToken ? { sink } : {}),
      ...(podSettings.revokesToken ? { revoke_on_shutdown: true } : {}),
    },
    ...(files.length === 0 ? {} : { template: files.map((file) => templateOf(file, podSettings)) }),
    ...(metricsPort === undefined ? {} : { listener: [metricsListener(metricsPort)] }),
    log_format: 'json',
    ...(logLevel === undefined ? {} : { log_level: logLevel }),
    ...(isOnce ? { exit_after_auth: true } : { ready_file: READY }),
  };
}

function metricsListener(port: number): Payload {
  return { type: 'tcp', address: `0.0.0.0:${port}`, tls_disable: true, role: 'metrics_only' };
}

/** Every user in the pod may read the files, because no other pod has access to the volume. */
const FILE_MODE = '0644';

function templateOf(file: WantedFile, { folder, usualForm }: PodSettings): Payload {
  const { permissions, command, isStrict } = file;
  return {
    destination: `${file.folder ?? folder}/${file.file}`,
    ...textOf(file, usualForm),
    perms: permissions ?? FILE_MODE,
    create_dest_dirs: true,
    ...(command === undefined ? {} : { command }),
    ...(isStrict === undefined ? {} : { error_on_missing_key: isStrict }),
  };
}

/** @throws StrongroomError `config.invalid` if a template is invalid. */
function textOf(
  { name, path, template, templateFile, left, right }: WantedFile,
  usualForm: PodSettings['usualForm'],
): Payload {
  const delimiters = {
    ...(left ? { left_delimiter: left } : {}),
    ...(right ? { right_delimiter: right } : {}),
  };
  if (templateFile !== undefined) return { source: templateFile, ...delimiters };
  if (template === undefined)
    return { contents: usualForm === 'json' ? jsonOf(path) : linesOf(path) };
  compileTemplate(annotationNamed(`agent-inject-template-${name}`), template, { left, right });
  return { contents: template, ...delimiters };
}

/** The whole `data` of the response, as Vault's injector writes it. */
const jsonOf = (path: string): string =>
  `{{ with secret ${JSON.stringify(path)} }}{{ .Data | toJSON }}\n{{ end }}`;

/** Writes each field on its own line, for both versions of KV. */
function linesOf(path: string): string {
  return [
    `{{ with secret ${JSON.stringify(path)} }}{{ $fields := .Data }}`,
    '{{ if .Data.metadata }}{{ $fields = .Data.data }}{{ end }}',
    '{{ range $name, $value := $fields }}{{ $name }}: {{ if sprig_kindIs "invalid" $value }}null{{ else }}{{ $value }}{{ end }}\n{{ end }}{{ end }}',
  ].join('');
}
