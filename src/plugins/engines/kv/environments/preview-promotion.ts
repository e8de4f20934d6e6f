import { inTurns } from '../../../../lib/index.ts';
import { defineOperation } from '../../../../vault/index.ts';
import {
  environmentAt,
  nothingThere,
  requireComparable,
  rowCounter,
  SECRETS_A_TURN,
  secretsIn,
} from './environment.ts';
import { previewRequest, previewResponse } from './messages.ts';
import { planPromotion } from './plan-promotion.ts';

/** Shows what `kv.promote` would change. Like `kv.diff`, it shows only what the caller may see. */
export const previewPromotion = defineOperation({
  name: 'kv.previewPromotion',
  summary: 'Shows which fields a promotion would change, without showing values',
  pathTemplate: 'sys/kv/promotion-preview',
  capability: 'none',
  http: { isPosted: true },
  request: previewRequest,
  response: previewResponse,
  run: {
    kind: 'read',
    async handle(c, request) {
      const [from, to] = [environmentAt(c, request.from), environmentAt(c, request.to)];
      requireComparable([from, to]);
      const { names, unlisted } = await secretsIn(c, from);
      const count = rowCounter(1);
      const secrets = [];
      const blocked = [];
      let isEmpty = unlisted.length === 0;
      for await (const some of inTurns(names, SECRETS_A_TURN)) {
        c.signal.throwIfAborted();
        for (const name of some) {
          const plan = await planPromotion(c, { from, to }, name, {
            prune: request.prune,
            isPreview: true,
          });
          if (plan.kind === 'no-source') continue;
          isEmpty = false;
          count([{ name }]);
          if (plan.kind === 'blocked') blocked.push({ name, why: plan.why });
          else if (plan.fields.length > 0) {
            const { source, target, fields, check } = plan;
            count(fields);
            const fromVersion = source.record?.currentVersion ?? 0;
            const toVersion = target.record?.currentVersion ?? 0;
            secrets.push({ name, fromVersion, toVersion, fields, check });
          }
        }
      }
      if (isEmpty) throw nothingThere();
      return { secrets, blocked, unlisted };
    },
  },
});
