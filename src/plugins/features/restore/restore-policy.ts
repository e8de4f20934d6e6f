import { DAMAGED, unlessDamaged } from '../../../vault/index.ts';
import { policies } from '../../../vault/policy-store/index.ts';
import { selectedNamespace } from './originals.ts';
import { joined, notInBackup, type RestoreJob, type Steps } from './restore-job.ts';

/** Writes the text of the backup with a plain request, so it becomes the next version in the policy's history. */
export async function* restorePolicy(job: RestoreJob): Steps {
  const { from, to, write } = job.selection;
  const { source, target } = selectedNamespace(job);
  const oldName = policies.spelled(from);
  const name = policies.spelled(to || from);
  const guard = job.guardIn(target);
  for (const one of [oldName, name]) guard.requireRequest('policy.get', { name: one });
  const policy = policies.read({ storage: job.source, namespace: source }, oldName)?.text;
  if (!policy) throw notInBackup(`the policy "${oldName}"`);
  const found = await job.transact((storage) =>
    unlessDamaged(() => policies.read({ storage, namespace: target }, name)),
  );
  const present = found === DAMAGED ? undefined : found;
  const path = joined(target.path, 'sys/policies/acl', name);
  if (present?.text === policy) return yield [{ result: 'same', path, detail: '' }];
  const send = (operation: string, fields = {}) =>
    job.context.delegate({ operation, payload: { name, ...fields }, asCallerIn: target });
  const current: { readonly version?: number } = present?.casRequired
    ? await send('policy.get')
    : {};
  const fields = { policy, cas: current.version };
  guard.requireRequest('policy.put', { name, ...fields }, { exists: found !== undefined });
  const { warnings = [] }: { readonly warnings?: readonly string[] } = write
    ? await send('policy.put', fields)
    : {};
  yield [
    { result: job.done, path, detail: found === undefined ? 'missing' : 'changed since' },
    ...warnings.map((detail) => ({ result: 'warning', path, detail }) as const),
  ];
}
