import type { CredentialSource } from '../../outbound/aws/index.ts';
import type { AZURE_SOURCES } from '../../outbound/azure/index.ts';
import type { GOOGLE_TYPES } from '../../outbound/google/index.ts';

interface Common {
  /** The mount of the auth method below "auth/". Default: the name of the method. */
  readonly path?: string | undefined;
}

/** How a program logs in: by AppRole, or with the identity that it has where it runs. */
export type ClientLogin =
  | (Common & {
      readonly method: 'approle';
      readonly roleId: string;
      readonly secretId?: string | undefined;
      /** A file with the secret id, instead of `secretId`. It is read for each login, so it can be replaced. */
      readonly secretIdFile?: string | undefined;
    })
  | (Common & {
      readonly method: 'aws';
      /** The vault's role. Default: the one with the name of the role in AWS. */
      readonly role?: string | undefined;
      readonly region?: string | undefined;
      /** The name of the vault, if it requires one (`iam_server_id_header_value`). */
      readonly headerValue?: string | undefined;
      readonly credentialSource?: CredentialSource | undefined;
    })
  | (Common & {
      readonly method: 'azure';
      readonly role: string;
      /** The resource in the method's configuration. */
      readonly resource: string;
      readonly credentialSource?: (typeof AZURE_SOURCES)[number] | undefined;
      /** Chooses one of several managed identities. */
      readonly clientId?: string | undefined;
    })
  | (Common & {
      readonly method: 'gcp';
      readonly role: string;
      /** "gce" on a machine, in a pod or in a function of Google Cloud. */
      readonly type?: (typeof GOOGLE_TYPES)[number] | undefined;
      readonly credentialsFile?: string | undefined;
    })
  | (Common & {
      readonly method: 'kubernetes';
      readonly role: string;
      /** The file with the token to log in with. Default: that of the pod's service account. */
      readonly tokenFile?: string | undefined;
    });
