import {
  inTurns,
  invalidRequest,
  StrongroomError,
  stringifyExactly,
  utf8Bytes,
} from '../../../../lib/index.ts';
import { defineOperation, type MessageOf, type WriteContext } from '../../../../vault/index.ts';
import { isSecretThere, requireAsApproved, writeSecret } from '../guarded/index.ts';
import { DATA_BYTES_MAX } from '../messages.ts';
import {
  type Environment,
  environmentAt,
  isFolder,
  requireComparable,
  SECRETS_A_TURN,
} from './environment.ts';
import { promoteRequest, promoteResponse } from './messages.ts';
import { isWrite, type Plan, planPromotion } from './plan-promotion.ts';

type Request = MessageOf<typeof promoteRequest>;
type Previewed = Request['secrets'][number];

/** Retaining the target's other fields takes more than `update`: by hand, one would have to read them, or patch. */
const TO_CHANGE_FIELDS = [['update'], ['read', 'patch']] as const;

/**
 * Writes what a preview has shown, in one transaction. For policies it is a write to the target, so their rules for
 * approval apply, and the request shows approvers each field that changes.
 */
export const promote = defineOperation({
  name: 'kv.promote',
  summary: 'Copies the fields of a preview to another environment, as new versions',
  pathTemplate: '{mount}/data/{path}',
  http: { alsoAt: ['{mount}/promote/{path}'] },
  policyPath: (request) => `${request.mount}/data/${targetOf(request)}`,
  alsoAt: (request) =>
    ['', ...request.secrets.map(({ name }) => name)].flatMap((name) =>
      ['data', 'promote'].map((kind) => `${request.mount}/${kind}/${targetOf(request)}${name}`),
    ),
  capability: 'create-or-update',
  engine: 'kv',
  exists: (storage, mount, request) =>
    request.from.endsWith('/') || isSecretThere(storage, { mount, path: request.path }),
  alsoNeeds: (request, { storage, mount }) => ({
    access: request.secrets.flatMap(({ name, toVersion }) => {
      const inside = targetOf(request) + name;
      const isThere = mount !== undefined && isSecretThere(storage, { mount, path: inside });
      // The handler refuses a `toVersion` that is not true.
      const needed =
        toVersion > 0 ? TO_CHANGE_FIELDS : ([[isThere ? 'update' : 'create']] as const);
      return needed.map((anyOf) => ({ path: `${request.mount}/data/${inside}`, anyOf }));
    }),
  }),
  guardedParameters: { own: ['from', 'secrets'], supplied: ['data', 'cas', 'options'] },
  request: promoteRequest,
  response: promoteResponse,
  run: {
    kind: 'write',
    async handle(c, request) {
      const { mount } = c;
      const path = targetOf(request);
      const from = environmentAt(c, request.from);
      const to = { whole: `${mount.path}/${path}`, mount, path };
      requireComparable([from, to]);
      if (request.secrets.length === 0)
        throw invalidRequest('Nothing to promote: send the secrets of a preview');
      let bytes = 0;
      for await (const some of inTurns(request.secrets, SECRETS_A_TURN))
        for (const secret of some) {
          const plan = await confirmedPlan(c, { from, to }, secret);
          const content = dataOf(plan, secret);
          bytes += content.length;
          if (bytes > DATA_BYTES_MAX) throw tooLarge();
          const cas = secret.toVersion;
          const patch = plan.isBlind && cas > 0 ? changesOf(plan, secret) : undefined;
          writeSecret(c, path + secret.name, { content, cas, patch, retainsAll: true });
        }
      return { promoted: request.secrets.length, promotedAtMs: c.nowMs };
    },
  },
});

/** The target inside its mount. The source says whether it is a folder, because URLs may lose a final "/". */
function targetOf({ from, path }: Request): string {
  return from.endsWith('/') && path !== '' && !path.endsWith('/') ? `${path}/` : path;
}

/** Plans a secret again. @throws StrongroomError unless the plan is still what the preview has shown. */
async function confirmedPlan(
  c: WriteContext,
  between: { readonly from: Environment; readonly to: Environment },
  previewed: Previewed,
): Promise<Plan> {
  const { name, fields } = previewed;
  if (isFolder(between.to) === (name === ''))
    throw invalidRequest(
      'Cannot promote: secrets have a name if, and only if, a folder is promoted',
    );
  if (fields.length === 0 || !fields.every(isWrite))
    throw invalidRequest('Cannot promote: send only fields to add, change, overwrite or remove');
  const prune = fields.some(({ action }) => action === 'remove');
  const plan = await planPromotion(c, between, name, { prune, isPreview: false });
  if (plan.kind === 'blocked') throw new StrongroomError(plan.code, `Cannot promote: ${plan.why}`);
  if (plan.kind === 'no-source' || !isAsPreviewed(plan, previewed)) {
    throw new StrongroomError(
      'kv.changed-since-preview',
      'Nothing was promoted: the source or the target has changed since the preview',
      c.approvedRevision === undefined ? {} : { details: { next: 'request approval again' } },
    );
  }
  // The requester can compute the check of a source that they will write only after the approval.
  const { mount, path } = between.from;
  if (mount !== undefined)
    requireAsApproved(c.storage, { mount, path: path + name }, c.approvedRevision);
  return plan;
}

function isAsPreviewed({ source, target, fields, check }: Plan, previewed: Previewed): boolean {
  const actions = new Map(fields.map(({ name, action }) => [name, action]));
  return (
    check === previewed.check &&
    // Approvers see the numbers and actions, and the rights were checked by them, so they must be true as well.
    source.record?.currentVersion === previewed.fromVersion &&
    (target.record?.currentVersion ?? 0) === previewed.toVersion &&
    previewed.fields.every(({ name, action }) => actions.get(name) === action)
  );
}

function dataOf({ source, target }: Plan, { fields }: Previewed): Uint8Array {
  // The new version keeps the links of the fields that it doesn't store itself.
  const merged = new Map([...target.fields].filter(([name]) => !target.links?.values.has(name)));
  for (const { name, action } of fields)
    if (action === 'remove') merged.delete(name);
    else merged.set(name, source.fields.get(name));
  return utf8Bytes(stringifyExactly(Object.fromEntries(merged)));
}

function changesOf({ source }: Plan, { fields }: Previewed): Uint8Array {
  const changes = fields.map(({ name }) => [name, source.fields.get(name)] as const);
  return utf8Bytes(stringifyExactly(Object.fromEntries(changes)));
}

/** A promotion is one transaction, so all its secrets together have the limit of a single write. */
function tooLarge(): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `Cannot promote: the new versions would exceed ${DATA_BYTES_MAX} bytes together`,
  );
}
