import type { messages, RequestOf } from '../../src/lib/wire/index.ts';
import type { VaultRequest } from '../../src/vault/index.ts';
import type { VaultFixture } from './vault.ts';

/** Runs a partial restore as the command does. @param afterStep gets the items so far. */
export async function restoreItem(
  v: Pick<VaultFixture, 'call'>,
  source: Uint8Array | string,
  selection: RequestOf<'restore.begin'>,
  sender: Partial<VaultRequest> = {},
  afterStep?: (items: readonly messages.RestoreItem[]) => unknown,
) {
  const isStored = typeof source === 'string';
  const file = isStored ? new Uint8Array() : source;
  const { session } = await v.call('restore.open', isStored ? { source } : {}, sender);
  try {
    await v.call('restore.upload', { session, chunk: file }, sender);
    await v.call('restore.upload', { session, offset: file.length }, sender);
    await v.call('restore.begin', { write: true, ...selection, session }, sender);
    const items: messages.RestoreItem[] = [];
    for (let number = 1; ; number++) {
      const step = await v.call('restore.step', { session, number }, sender);
      items.push(...step.items);
      if (step.isDone) return { items };
      await afterStep?.(items);
    }
  } finally {
    await v.call('restore.close', { session }, sender);
  }
}

/** Runs `kv restore` as the command does. */
export async function restoreKvSecrets(
  v: Pick<VaultFixture, 'call'>,
  file: Uint8Array,
  wanted: RequestOf<'restore.kvBegin'>,
  sender: Partial<VaultRequest> = {},
) {
  const { session } = await v.call('restore.kvOpen', {}, sender);
  try {
    await v.call('restore.kvUpload', { session, chunk: file }, sender);
    await v.call('restore.kvUpload', { session, offset: file.length }, sender);
    await v.call('restore.kvBegin', { write: true, ...wanted, session }, sender);
    const secrets: messages.RestoredSecret[] = [];
    for (let number = 1; ; number++) {
      const step = await v.call('restore.kvStep', { session, number }, sender);
      secrets.push(...step.secrets);
      if (step.isDone) return { secrets };
    }
  } finally {
    await v.call('restore.kvClose', { session }, sender);
  }
}
