import { agentFiles } from './agent-files.ts';
import { certificates } from './certificates.ts';
import { databaseLogins } from './database-logins.ts';
import { keepsakes } from './keepsakes.ts';
import { list } from './list.ts';
import { localReads } from './local-reads.ts';
import { logins } from './logins.ts';
import { plugins } from './plugins.ts';
import { register } from './register.ts';
import { once } from './repeated-writes.ts';
import { session } from './session.ts';
import { set } from './set.ts';
import { tokens } from './tokens.ts';
import { transit } from './transit.ts';
import { watch } from './watch.ts';
import type { Workload } from './workload.ts';
import { wrapped } from './wrapped.ts';

/** All workloads. `docs/contributing/chaos-development.md` says how to add one. */
export const workloads: readonly Workload[] = [
  register,
  set,
  list,
  session,
  localReads,
  watch,
  tokens,
  once,
  logins,
  wrapped,
  transit,
  certificates,
  databaseLogins,
  plugins,
  agentFiles,
  keepsakes,
];

const byName = new Map(workloads.map((workload) => [workload.name, workload]));

/** @throws Error for an unknown name, which the scenario reader should have rejected. */
export function workloadNamed(name: string): Workload {
  const workload = byName.get(name);
  if (workload === undefined) throw new Error(`No workload is called ${name}`);
  return workload;
}
