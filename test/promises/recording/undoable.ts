// Data that no request reads until somebody undoes a deletion or a restore.
import type { ResponseOf } from '../../../src/lib/wire/index.ts';
import type { RecordedNode } from './recorded-node.ts';
import { command, type Exchange, http, nameOf, type Step } from './steps.ts';
import { inCommon } from './still-fits.ts';

export interface Undoable {
  /** The command that brings the data back. */
  readonly undo: Step;
  /** Steps that fail until then, with their answers from before the data was gone. */
  readonly read: readonly Exchange[];
}

const encrypt = (path: string, name: string) =>
  http(`POST ${path}`, { plaintext: btoa(name) }, { keep: { [name]: 'data.ciphertext' } });
const decrypt = (path: string, name: string) => http(`POST ${path}`, { ciphertext: `{${name}}` });

/** Each of them deletes one item. */
const DELETIONS = [
  {
    create: [command('secrets enable --path retired kv'), command('kv put retired/db a=retired')],
    read: [command('kv get retired/db')],
    remove: [http('DELETE sys/mounts/retired')],
  },
  {
    create: [
      http('POST sys/mounts/safe', { type: 'kv-v2', seal_wrap: true }),
      command('kv put safe/db a=seal-wrapped'),
    ],
    read: [command('kv get safe/db')],
    remove: [http('DELETE sys/mounts/safe')],
  },
  {
    create: [
      http('POST sys/auth/guests', { type: 'userpass' }),
      http('POST auth/guests/users/bo', { password: 'of a guest', token_policies: ['web'] }),
    ],
    read: [http('POST auth/guests/login/bo', { password: 'of a guest' })],
    remove: [http('DELETE sys/auth/guests')],
  },
  {
    create: [
      command('namespace create closed'),
      http('POST closed/sys/mounts/transit', { type: 'transit' }),
      encrypt('closed/transit/encrypt/cards', 'ofClosed'),
    ],
    read: [decrypt('closed/transit/decrypt/cards', 'ofClosed')],
    remove: [http('DELETE sys/namespaces/closed')],
  },
  {
    create: [encrypt('crypto/encrypt/deleted', 'ofDeleted')],
    read: [decrypt('crypto/decrypt/deleted', 'ofDeleted')],
    remove: [
      http('POST crypto/keys/deleted/config', { deletion_allowed: true }),
      http('DELETE crypto/keys/deleted'),
    ],
  },
  {
    create: [
      http('POST sys/mounts/old-ca', { type: 'pki' }),
      http('POST old-ca/root/generate/internal', { common_name: 'Old', key_type: 'ec' }),
      http('POST old-ca/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '1h' }),
    ],
    read: [http('POST old-ca/issue/any', { common_name: 'a.example' }, { ofTheMoment: true })],
    remove: [http('DELETE old-ca/root')],
  },
  {
    create: [
      http('POST sys/mounts/old-codes', { type: 'totp' }),
      http('POST old-codes/keys/bank', { generate: true, issuer: 'Bank', account_name: 'bo' }),
    ],
    read: [http('GET old-codes/keys/bank')],
    remove: [http('DELETE old-codes/keys/bank')],
  },
  {
    create: [http('POST auth/apps/role/retired', { token_policies: 'web', token_ttl: '2h' })],
    read: [http('GET auth/apps/role/retired'), http('GET auth/apps/role/retired/role-id')],
    remove: [http('DELETE auth/apps/role/retired')],
  },
] as const;

export async function storeDeletedItems(node: RecordedNode): Promise<readonly Undoable[]> {
  const items: Undoable[] = [];
  for (const { create, read, remove } of DELETIONS) {
    for (const step of create) await node.must(step);
    const exchanges = await exchangesOf(node, read);
    items.push({
      undo: command(`deleted undelete ${await newItem(node, remove)}`),
      read: exchanges,
    });
  }
  return items;
}

/** Restores a snapshot that lacks a secret, a token, and a namespace with a key. */
export async function storeReplacedState(node: RecordedNode): Promise<Undoable> {
  for (const step of [
    command('operator snapshot save {folder}/earlier.snap'),
    command('operator rotate keyring'),
    command('kv put secret/team/replaced a=replaced'),
    command('token create --policy reader', { keep: { replacedToken: 'token' } }),
    command('namespace create replaced'),
    http('POST replaced/sys/mounts/transit', { type: 'transit' }),
    encrypt('replaced/transit/encrypt/cards', 'ofReplaced'),
  ])
    await node.must(step);
  const read = await exchangesOf(node, [
    command('kv get secret/team/replaced', { token: 'replacedToken' }),
    decrypt('replaced/transit/decrypt/cards', 'ofReplaced'),
  ]);
  const restore = command(
    'operator snapshot restore --yes --no-carry-forward {folder}/earlier.snap',
  );
  const id = (await newItem(node, [restore])).replace('state-', '');
  return { undo: command(`operator snapshot take-back ${id} --yes`), read };
}

/** Runs steps, and returns the id of the deleted item that they have added. */
async function newItem(node: RecordedNode, steps: readonly Step[]): Promise<string> {
  const list = async () => {
    const response = await node.must({ call: 'deleted.list', request: { settings: true } });
    return (response as ResponseOf<'deleted.list'>).items.map(({ id }) => id);
  };
  const before = await list();
  for (const step of steps) await node.must(step);
  const id = (await list()).find((one) => !before.includes(one));
  if (id === undefined) throw new Error(`"${steps.map(nameOf).join()}" left no deleted item`);
  return id;
}

/** Runs each step twice, which shows the values that vary. */
async function exchangesOf(node: RecordedNode, steps: readonly Step[]): Promise<Exchange[]> {
  const exchanges: Exchange[] = [];
  for (const step of steps) {
    const { status, out } = await node.run(step);
    exchanges.push({ step, answer: { status, out: inCommon(out, await node.must(step)) } });
  }
  return exchanges;
}
