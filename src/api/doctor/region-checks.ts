import { shellWord } from '../../lib/index.ts';
import type { Check } from './check.ts';
import type { Facts } from './facts.ts';
import { addNode } from './member-advice.ts';

async function outageRules(facts: Facts) {
  const { regions } = await facts.query('cluster.status', {});
  if (!regions.some(({ outageLeftMs }) => outageLeftMs > 0)) return [];
  const { mounts, ...cluster } = await facts.query('consistency.get', {});
  return [{ ...cluster, mount: '' }, ...mounts].filter(({ outageMs }) => outageMs > 0);
}

const outageAdvice = {
  fromDay: 0,
  isOfCluster: true,
  isAdvice: true,
  applies: async (facts: Facts) => (await outageRules(facts)).length > 0,
} as const;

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
    ...outageAdvice,
    id: 'outage-roles',
    subject: 'logins during an outage',
    about: 'The outage limit names roles that may log in',
    problem: 'No role is listed for logins during an outage',
    why: 'Running programs continue in a cut-off region, but one that restarts may get no token',
    async look(facts) {
      const logins = (await outageRules(facts)).filter(({ mount }) =>
        /^$|(?:^|\/)auth\//.test(mount),
      );
      if (logins.some(({ outageRoles }) => outageRoles.length > 0)) return [];
      return [
        {
          found: 'No auth method has both an outage limit and outage roles',
          mend: 'strongroom operator consistency set --mount auth/METHOD --outage 24h --outage-roles NAMES',
        },
      ];
    },
  },
  {
    ...outageAdvice,
    id: 'outage-rules',
    subject: 'the consistency rules',
    about: 'The consistency rules have no warnings',
    problem: 'The consistency rules have warnings',
    why: 'A cut-off region may serve less than its rules suggest',
    applies: async (facts) => (await facts.query('consistency.get', {})).warnings.length > 0,
    async look(facts) {
      const { warnings } = await facts.query('consistency.get', {});
      return warnings.map((found) => {
        const [, mount] = /^Mount (.+?): /.exec(found) ?? [];
        const flag = mount === undefined ? '' : ` --mount ${shellWord(mount)}`;
        return {
          found,
          mend: `change what it names, or the rule: strongroom operator consistency set${flag} FLAGS`,
        };
      });
    },
  },
  {
    ...outageAdvice,
    id: 'outage-restarts',
    subject: 'restarts during an outage',
    about: 'Each region has a read replica, a learner or a majority of the voters',
    problem: 'A region cannot restart during an outage',
    why: 'A voter that restarts serves nothing until it reaches a majority',
    async look(facts) {
      const { members } = await facts.query('cluster.status', {});
      const voters = members.filter(({ kind }) => kind === 'voter');
      return [...new Set(voters.map(({ region }) => region))]
        .filter((name) => {
          const local = members.filter(({ region }) => region === name);
          return local.every((one) => voters.includes(one)) && local.length <= voters.length / 2;
        })
        .map((name) => ({
          found: `Region ${name} has only voters, and no majority of them`,
          mend: `finish an interrupted switch-region, or add a read replica: ${addNode({ kind: 'replica', region: name })}`,
        }));
    },
  },
  {
    ...outageAdvice,
    id: 'regional-hsms',
    subject: 'the HSMs of regions',
    about: 'No replica reports the HSM token of another region',
    problem: 'Regions share an HSM token',
    why: 'A cut-off region may not reach it. If it does, each region can spend one try on a changed PIN, which may lock the token',
    async look(facts) {
      const { regions } = await facts.query('cluster.status', {});
      return regions
        .filter(({ sharesHsmWith }) => sharesHsmWith.length > 0)
        .map(({ name, sharesHsmWith }) => ({
          found: `Region ${name} reports the same HSM token as ${sharesHsmWith.join(', ')}`,
          mend: 'give each region its own token or partition',
        }));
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
