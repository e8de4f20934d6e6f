import type { Plugin } from '../../plugin/plugin.ts';
import { type ConsistencyDeps, consistencyOperations } from './consistency-operations.ts';
import { singleRuleOperations } from './single-rules.ts';

/** `consistency.*`: the operator's choice of how fresh reads must be. Changes need `sudo`, because they delay revocations. */
export function consistencyPlugin(deps: ConsistencyDeps): Plugin {
  return {
    kind: 'system',
    type: 'consistency',
    about: 'How fresh reads must be, and how long a region that is cut off keeps serving.',
    forms: {
      putClusterRule: { title: 'Outage rule of the cluster' },
      putMountRule: { title: 'Outage rule' },
    },
    operations: [...consistencyOperations(deps), ...singleRuleOperations(deps)],
  };
}
