/** Where Kubernetes puts the files that identify a pod: `token`, `ca.crt` and `namespace`. */
export const POD_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The URL of the API server of this pod's cluster; undefined outside of a pod. Some clusters change the port for their
 * pods, and only the first variable then has it.
 */
export function podApiServer(env: Environment = process.env): string | undefined {
  const {
    KUBERNETES_SERVICE_HOST: host,
    KUBERNETES_SERVICE_PORT_HTTPS: standard = '443',
    KUBERNETES_SERVICE_PORT: port = standard,
  } = env;
  if (host === undefined || host === '') return undefined;
  return `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
}
