import { resolve } from 'node:path';
import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import { claimsIn } from '../../../formats/claims/index.ts';
import { CaFile } from '../../../lib/index.ts';
import type { StaleMonitor } from '../../index.ts';
import type { AccountLogin, SessionPorts } from '../accounts/account-session.ts';
import { AccountSessions } from '../accounts/account-sessions.ts';
import { serviceAccountToken } from '../accounts/service-account-token.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import type { MountedFile, MountRequest } from './messages.ts';
import { PodVolume } from './pod-volume.ts';
import { type MountedPod, type ProviderClass, readProviderClass } from './provider-class.ts';

export interface PodVolumesOptions extends SessionPorts {
  readonly api: Pick<KubernetesApi, 'request'>;
  /** The vault for SecretProviderClasses that name no address. */
  readonly vault: VaultHttpOptions;
  readonly stale: StaleMonitor;
  /** The kubelet's folder for the volumes of pods. Undefined: changes are only written when the driver asks again. */
  readonly podsFolder?: string | undefined;
}

/** A pod, and the token that the kubelet has created for it if it was configured to. */
interface Proof {
  readonly pod: MountedPod;
  readonly token: string | undefined;
}

/** Timeout of a mount request. The kubelet waits for two minutes before it retries. */
const MOUNT_MS = 90_000;
const MODE = 0o644;

export class PodVolumes implements AsyncDisposable {
  readonly #options: PodVolumesOptions;
  readonly #sessions: AccountSessions;
  /** The volumes by pod, then by the requested files. */
  readonly #volumes = new Map<string, Map<string, PodVolume>>();
  /** The pods' tokens by service account, then by pod. The last pod that still exists is used for the login of all. */
  readonly #proofs = new Map<string, Map<string, Proof>>();

  constructor(options: PodVolumesOptions) {
    this.#options = options;
    this.#sessions = new AccountSessions((login) => this.#tokenFor(login), options);
  }

  /** @throws StrongroomError */
  async mount({ attributes, target, permission }: MountRequest): Promise<readonly MountedFile[]> {
    const providerClass = readProviderClass(attributes);
    const login = await this.#loginOf(providerClass);
    const { pod, token, audience } = providerClass;
    const account = `${pod.namespace}/${pod.serviceAccount}/${audience}`;
    const proofs = this.#proofs.get(account) ?? new Map<string, Proof>();
    this.#proofs.set(account, proofs);
    proofs.delete(pod.uid);
    proofs.set(pod.uid, { pod, token });
    const ofPod = this.#volumes.get(pod.uid) ?? new Map<string, PodVolume>();
    this.#volumes.set(pod.uid, ofPod);
    // A pod can have several volumes, each with its own class.
    const key = JSON.stringify([login, providerClass.objects.map(({ objectName }) => objectName)]);
    const volume = ofPod.get(key) ?? new PodVolume(this.#sessions.use(login), this.#options);
    ofPod.set(key, volume);
    const mode = /^\d+$/.test(permission) ? Number(permission) : MODE;
    const files = await volume.files(providerClass.objects, mode, AbortSignal.timeout(MOUNT_MS));
    if (this.#isVolume(target)) volume.keepFresh(target, providerClass.objects, mode);
    return files;
  }

  /** Ends the logins of a pod, unless other pods use them, too. */
  forget(uid: string): void {
    for (const volume of this.#volumes.get(uid)?.values() ?? []) volume[Symbol.dispose]();
    this.#volumes.delete(uid);
    // The cluster creates no tokens for a deleted pod, and its existing ones become invalid.
    for (const [account, proofs] of Array.from(this.#proofs))
      if (proofs.delete(uid) && proofs.size === 0) this.#proofs.delete(account);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const uid of Array.from(this.#volumes.keys())) this.forget(uid);
    await this.#sessions[Symbol.asyncDispose]();
  }

  /** Whether a path is a pod's volume. Nothing else may be written, even if another program poses as the driver. */
  #isVolume(target: string): boolean {
    const { podsFolder } = this.#options;
    return podsFolder !== undefined && resolve(target).startsWith(`${resolve(podsFolder)}/`);
  }

  async #loginOf(
    providerClass: ProviderClass,
  ): Promise<AccountLogin & { readonly audience: string }> {
    const { vault } = this.#options;
    const { address, caFile, serverName, skipsVerification, audience, pod } = providerClass;
    const ca = caFile === '' ? vault.ca : new CaFile(caFile);
    return {
      connection: {
        ...vault,
        ...(address === '' ? {} : { addresses: [address] }),
        ca,
        ...(serverName === '' ? {} : { serverName }),
        ...(skipsVerification ? { skipsVerification } : {}),
        namespace: providerClass.namespace,
        consumer: `${pod.namespace}/${pod.serviceAccount}`.slice(0, 128),
      },
      authMount: providerClass.authMount,
      role: providerClass.role,
      namespace: pod.namespace,
      serviceAccount: pod.serviceAccount,
      audience,
    };
  }

  async #tokenFor(login: AccountLogin): Promise<string> {
    const { namespace, serviceAccount } = login;
    const { audience = '' } = login as { readonly audience?: string };
    const proofs = this.#proofs.get(`${namespace}/${serviceAccount}/${audience}`);
    const proof = [...(proofs?.values() ?? [])].at(-1);
    if (proof?.token !== undefined && isGood(proof.token)) return proof.token;
    const { pod } = proof ?? {};
    const tokenRequest = { namespace, serviceAccount, audience, pod };
    return await serviceAccountToken(this.#options.api, tokenRequest);
  }
}

/** Whether the token is valid for at least another minute. */
function isGood(token: string): boolean {
  const exp = claimsIn(token)?.['exp'];
  return typeof exp === 'number' && exp * 1_000 - Date.now() > 60_000;
}
