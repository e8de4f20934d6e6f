import type { Check } from './check.ts';

export const regionChecks: readonly Check[] = [
  {
    id: 'local-reads',
    fromDay: 0,
    isOfCluster: true,
    isAdvice: true,
    subject: 'local reads',
    about: 'A consistency setting allows regions to serve without the leader',
    problem: 'Remote regions could serve without the leader',
    why: 'Otherwise each read crosses to the leader, and a region that is cut off stops. The price is that revocations arrive later',
    async applies(facts) {
      const { regions } = await facts.query('cluster.status', {});
      return regions.filter(({ serves }) => serves === 'all').length > 1;
    },
    async look(facts) {
      const { regions, members } = await facts.query('cluster.status', {});
      if (regions.some(({ outageLeftMs }) => outageLeftMs > 0)) return [];
      const leading = members.find(({ role }) => role === 'leader')?.region;
      const remote = regions.map(({ name }) => name).filter((name) => name !== leading);
      return [
        {
          found: `Reads in ${remote.join(', ')} wait for another region by default`,
          mend: 'strongroom operator consistency set --staleness 5s --outage 24h',
        },
      ];
    },
  },
  {
    id: 'preferred-region',
    fromDay: 0,
    isOfCluster: true,
    subject: 'the preferred region',
    about: 'The preferred region has a healthy voter',
    problem: 'The preferred region cannot lead',
    why: 'Its writes are slower while another region leads',
    applies: async (facts) => (await facts.query('cluster.status', {})).preferredRegion !== '',
    async look(facts) {
      const { members, preferredRegion } = await facts.query('cluster.status', {});
      const local = members.filter(({ region }) => region === preferredRegion);
      if (local.some(({ kind, healthy }) => kind === 'voter' && healthy)) return [];
      return [
        {
          found: `Region ${preferredRegion} has no healthy voter`,
          mend: 'repair or promote a node there, or: strongroom operator prefer-region --clear',
        },
      ];
    },
  },
];
