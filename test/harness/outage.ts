import { expect } from 'vitest';
import { StrongroomError } from '../../src/lib/index.ts';
import type { Told } from './tls-vault.ts';
import type { VaultFixture } from './vault.ts';

/** Runs `work` while the vault doesn't lead and gets no response from a leader. From 3 s on, that is an outage. */
export async function withoutLeader<T>(
  { set, vault }: VaultFixture,
  work: () => Promise<T>,
  ageMs = 60_000,
): Promise<T> {
  const { leader, cutOff, stateAge, forward } = set;
  const { loginReports } = vault;
  loginReports.link ??= {
    async send(reports, cut) {
      const { signal } = new AbortController();
      await loginReports.store(reports, signal);
      if (cut !== undefined) await loginReports.storeCut(0, cut, signal);
    },
    wake() {},
  };
  set.leader = false;
  set.cutOff = true;
  set.stateAge = { ageMs, inOutage: ageMs >= 3_000, isCutOff: ageMs >= 3_000 };
  set.forward = () => Promise.reject(new StrongroomError('replication.unreachable', 'Cut off'));
  try {
    return await work();
  } finally {
    Object.assign(set, { leader, cutOff, stateAge, forward });
  }
}

/** Logs a person in with and without their name in the mount's rule. @returns both responses. */
export async function outageLoginsOf<T>(
  vault: VaultFixture,
  mount: string,
  user: string,
  login: () => Promise<T>,
) {
  const under = async (...items: string[]) => {
    await vault.call('consistency.set', { mount, outageMs: 3_600_000, outageRoles: { items } });
    return await withoutLeader(vault, login);
  };
  try {
    return { listed: await under(user), unlisted: await under('somebody-else') };
  } finally {
    await vault.call('consistency.delete', {});
  }
}

/** Logs in with an outage role. @returns whether the token is valid after healing, and after each change. */
export async function outageTokenLife(
  vault: VaultFixture,
  role: string,
  login: () => Promise<Pick<Told, 'json'>>,
  ...changes: readonly (() => Promise<unknown>)[]
): Promise<readonly boolean[]> {
  await vault.call('consistency.set', { outageMs: 3_600_000, outageRoles: { items: [role] } });
  try {
    const { json } = await withoutLeader(vault, login);
    expect(json).toMatchObject({ auth: { token_type: 'batch', renewable: false } });
    const valid = [vault.vault.knows(json.auth.client_token)];
    for (const change of changes) {
      await change();
      valid.push(vault.vault.knows(json.auth.client_token));
    }
    return valid;
  } finally {
    await vault.call('consistency.delete', {});
  }
}
