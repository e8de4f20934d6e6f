/**
 * Transit with the same key on both servers. Each reads what either has made, and results without randomness are equal.
 * Each item of a batch has its own verdict.
 */
import { type Body, defineArea, type Reply, type Side } from '../../search/index.ts';
import { type Case, casesOf, type Damage, type Item, type Use, VERSIONS } from './cases.ts';
import { deliberate, WHOLE_BATCH } from './deliberate.ts';
import { nameOf, SharedKeys } from './keys.ts';

export const area = defineArea<Case>({
  async start({ fields, ours, vault }) {
    for (const side of [ours, vault])
      await side.must('POST', 'sys/mounts/transit', { type: 'transit' });
    const keys = new SharedKeys({ ours, vault });
    return { cases: await casesOf(fields), play: (input, side) => play(input, side, keys) };
  },
  deliberate,
});

interface Table {
  readonly key: Case['key'];
  readonly side: Side;
  readonly keys: SharedKeys;
}

async function play({ key, steps }: Case, side: Side, keys: SharedKeys): Promise<void> {
  const path = `transit/keys/${side.id}`;
  if (!(await addKey({ key, side, keys }))) return;
  side.observe('key', settingsOf(await side.must('GET', path), key));
  for (const step of steps) {
    if ('items' in step) await use(step, { key, side, keys });
    else {
      await side.ask(step.act, 'POST', `${path}/${step.act}`, step.body);
      side.observe('changed key', settingsOf(await side.must('GET', path), key));
    }
  }
}

async function addKey({ key, side, keys }: Table): Promise<boolean> {
  const write = async (path: string, body: Body) =>
    (await side.ask(`key by ${key.from}`, 'POST', `transit/${path}`, body)).ok;
  if (!('body' in key))
    return await write(`restore/${side.id}`, { backup: await keys.backup(key) });
  if (key.from === 'create') return await write(`keys/${side.id}`, key.body);
  if (key.from === 'import')
    return await write(`keys/${side.id}/import`, {
      ...key.body,
      ciphertext: await keys.wrapped(side, key.body),
    });
  const context = 'convergent_encryption' in key.body ? { context: 'YQ==' } : {};
  return await write(`encrypt/${side.id}`, { ...key.body, ...context, plaintext: '' });
}

const SETTINGS =
  `type derived latest_version min_decryption_version min_encryption_version min_available_version exportable
  allow_plaintext_backup deletion_allowed auto_rotate_period imported_key supports_encryption supports_signing`.split(
    /\s+/,
  );

function settingsOf({ data }: Reply, key: Case['key']) {
  return {
    ...Object.fromEntries(SETTINGS.map((name) => [name, data[name]])),
    isConvergent: data.convergent_encryption === true,
    publicKey: 'body' in key ? undefined : data.keys?.[VERSIONS]?.public_key?.trim(),
  };
}

/** For each act that reads something: the act that makes it, and its field. */
const MAKERS: Readonly<Record<string, readonly [act: string, field: string]>> = {
  decrypt: ['encrypt', 'ciphertext'],
  rewrap: ['encrypt', 'ciphertext'],
  verify: ['sign', 'signature'],
  'verify hmac': ['hmac', 'hmac'],
};

async function use(step: Use, table: Table): Promise<void> {
  const { act, isBatch } = step;
  const items: Body[] = [];
  for (const [at, item] of step.items.entries())
    items.push({
      ...(await withMade(step, item, table)),
      ...(isBatch && { reference: `row ${at}` }),
    });
  const body = { ...step.body, ...(isBatch ? { batch_input: items } : items[0]) };
  const reply = await table.side.send(
    'POST',
    `transit/${act.split(' ')[0]}/${table.side.id}`,
    body,
  );
  for (const [at, item] of items.entries()) {
    const result = isBatch ? reply.data.batch_results?.[at] : reply.ok && reply.data;
    const why = result?.error || `${isBatch && !result ? WHOLE_BATCH : ''}${reply.message}`;
    // A malformed signature and a wrong one are both not accepted.
    const ok =
      Boolean(result) && !result.error && (!act.startsWith('verify') || result.valid === true);
    const about = { step, item: step.items[at], sent: { ...step.body, ...item }, items, reply };
    table.side.verdict(act, ok, ok ? '' : why || 'not valid', { isProbe: true, about });
    if (ok) table.side.observe(`result of ${act}`, await meaning(act, about.sent, result, table));
  }
}

/** Has the unchanged copy of the key make what an item reads. */
async function withMade(
  { act, body }: Use,
  { made, body: changes }: Item,
  { key, keys }: Table,
): Promise<Body> {
  const [maker, field] = MAKERS[act] ?? [];
  if (made === undefined || field === undefined || 'body' in key) return changes;
  const padding = body['decrypt_padding_scheme'];
  const request = {
    ...body,
    ...made.body,
    ...(padding !== undefined && { padding_scheme: padding }),
  };
  const { data } = await keys.servers[made.by].send(
    'POST',
    `transit/${maker}/${nameOf(key)}`,
    request,
  );
  const { plaintext: _, key_version: __, ...same } = made.body;
  return { ...same, ...changes, [field]: damaged(data[field] ?? 'vault:v1:AAAA', made.damage) };
}

function damaged(text: string, damage: Damage): string {
  const content = text.slice('vault:v1:'.length);
  return {
    none: text,
    bit: `${text.slice(0, 20)}${text[20] === 'A' ? 'B' : 'A'}${text.slice(21)}`,
    cut: text.slice(0, -4),
    'version 0': `vault:v0:${content}`,
    'version 9': `vault:v9:${content}`,
    'no prefix': content,
    'line break': `${text}\n`,
  }[damage];
}

async function meaning(act: Use['act'], sent: Body, result: Reply['data'], { key, keys }: Table) {
  const { ciphertext, signature, hmac, plaintext, reference } = result;
  const made: string | undefined = ciphertext ?? signature ?? hmac;
  if (made === undefined) return { reference, plaintext };
  const version = Number(/^vault:v(\d+):/.exec(made)?.[1]);
  const type = 'body' in key ? key.body['type'] : key.type;
  const isSameKey =
    'body' in key
      ? key.from === 'import' && version === 1 && (!hmac || type === 'hmac')
      : version <= VERSIONS;
  const isDataKey = act.startsWith('datakey');
  const isFixed = ciphertext
    ? 'derived' in key && key.convergent_encryption && !isDataKey
    : hmac ||
      type === 'ed25519' ||
      (type === 'rsa-2048' && sent['signature_algorithm'] === 'pkcs1v15');
  const shown = {
    reference,
    version,
    text: isSameKey && isFixed ? made : undefined,
    keyBytes: isDataKey ? plaintext?.length : undefined,
  };
  if ('body' in key || !isSameKey || hmac) return shown;
  const { plaintext: _, key_version: __, reference: ___, ...same } = sent;
  const request = {
    ...same,
    ciphertext,
    signature,
    padding_scheme: sent['encrypt_padding_scheme'] ?? sent['padding_scheme'],
  };
  const readBy = async (server: Side) => {
    const { ok, data } = await server.send(
      'POST',
      `transit/${signature ? 'verify' : 'decrypt'}/${nameOf(key)}`,
      request,
    );
    return (
      ok &&
      (isDataKey
        ? data.plaintext === (plaintext ?? data.plaintext)
        : (data.valid ?? data.plaintext))
    );
  };
  return {
    ...shown,
    readByUs: await readBy(keys.servers.ours),
    readByVault: await readBy(keys.servers.vault),
  };
}
