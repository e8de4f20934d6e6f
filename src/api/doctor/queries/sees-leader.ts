import type { ResponseOf } from '../../../lib/wire/index.ts';

export function seesLeader({ members }: ResponseOf<'cluster.status'>): boolean {
  return members.some(({ role, outage }) => role === 'leader' && !outage);
}
