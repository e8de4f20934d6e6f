import { invalidRequest } from '../../../../lib/index.ts';
import { defineOperation, type MessageOf } from '../../../../vault/index.ts';
import { undoVersions } from '../guarded/index.ts';
import { undoRequest, undoResponse } from './messages.ts';

type Request = MessageOf<typeof undoRequest>;

/** Undoes a promotion in one transaction. The request names its versions, because nothing is stored about it. */
export const undoPromotion = defineOperation({
  name: 'kv.undoPromotion',
  summary: 'Restores what a promotion has changed, and deletes the secrets that it has created',
  pathTemplate: '{mount}/data/{path}',
  http: { alsoAt: ['{mount}/undo-promotion/{path}'] },
  policyPath: (request) => `${request.mount}/data/${targetOf(request)}`,
  alsoAt: (request) =>
    [targetOf(request), ...promotedVersions(request).map(({ path }) => path)].flatMap((path) =>
      ['data', 'undo-promotion'].map((kind) => `${request.mount}/${kind}/${path}`),
    ),
  capability: 'update',
  addsData: true,
  engine: 'kv',
  alsoNeeds: (request) => ({
    access: promotedVersions(request).flatMap(({ path, version }) => {
      const needed = version === 1 ? (['update', 'delete'] as const) : (['update'] as const);
      return needed.map((one) => ({ path: `${request.mount}/data/${path}`, anyOf: [one] }));
    }),
  }),
  // A rule that requires `data` refuses a rollback, so it refuses this too.
  guardedParameters: { own: ['secrets', 'promotedAtMs'], supplied: ['cas', 'options'] },
  request: undoRequest,
  response: undoResponse,
  run: {
    kind: 'write',
    async handle(c, request) {
      const written = promotedVersions(request);
      if (written.length === 0 || new Set(written.map(({ path }) => path)).size < written.length)
        throw invalidRequest('Cannot undo the promotion: name each of its secrets once');
      await undoVersions(c, written, request.promotedAtMs);
      return { undone: written.length };
    },
  },
});

function promotedVersions(request: Request) {
  const target = targetOf(request);
  return request.secrets.map(({ name, version }) => ({ path: target + name, version }));
}

/** The target is a folder if its secrets have names, because URLs may lose a final "/". */
function targetOf({ path, secrets }: Request): string {
  const isFolder = secrets.some(({ name }) => name !== '');
  return isFolder && path !== '' && !path.endsWith('/') ? `${path}/` : path;
}
