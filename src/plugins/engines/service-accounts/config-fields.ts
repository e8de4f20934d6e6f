import type { MessageSpec } from '../../../vault/index.ts';

const text = (about: string) => ({ type: 'string', max: 65_536, about }) as const;

export const fields = {
  kubernetesHost: {
    ...text('Address of the API server; "": the cluster in which the vault runs'),
    address: 'url',
  },
  kubernetesCaCert: text('CA certificate for that address in PEM; "": the pod\'s'),
  disableLocalCaJwt: { type: 'bool', about: "Don't use the token and CA of the vault's own pod" },
  serviceAccountJwt: {
    ...text('Token that creates accounts and roles; "": the pod\'s'),
    sensitive: true,
  },
} as const satisfies MessageSpec;
