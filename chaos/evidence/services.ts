/** Evidence of faults in what runs beside the nodes: backup storage, a database, an agent and plug-ins. */
import { TROUBLED_MOUNT } from '../environments/fault-controls.ts';
import type { ServiceSigns } from '../environments/instruments.ts';
import { any, condition, type FaultEvidence, finding, type Observed } from './evidence.ts';
import { callAtLeader, instrument, logs, withClient } from './readings.ts';

/** The proof of a backup runs at the lowest priority and competes with everything else on this machine. */
const BACKUP_PERIOD_MS = 120_000;
const PLUGIN_CALL_MS = 5_000;

export const backupsFail: FaultEvidence = {
  from: 'start',
  periodMs: BACKUP_PERIOD_MS,
  // A failure is no evidence if backups have never worked.
  async calibrate(cluster) {
    if ((await lastBackup(cluster))?.result !== 'proved') throw new Error('no backup was verified');
    return new Map();
  },
  async watch({ cluster }) {
    const previous = (await lastBackup(cluster))?.endedAtMs;
    const ended = (result: string) => async () => {
      const last = await lastBackup(cluster);
      if (last === undefined || last.endedAtMs === previous)
        return { seen: false, what: 'no backup was taken' };
      return { seen: last.result === result, what: `the last backup was "${last.result}"` };
    };
    return { during: ended('failed'), after: ended('proved') };
  },
};

export const serviceDown = (service: 'database' | 'agent') =>
  ofService(service, (signs) => signs.isDown(), 'did not run', 'ran');

export const serviceCutOff = (service: 'database' | 'agent') =>
  ofService(
    service,
    (signs) => signs.isCutOff(),
    'had a link to the nodes that carried nothing',
    'had a working link to the nodes',
  );

export const agentOutOfSpace = condition(
  ({ cluster }) => instrument(cluster, 'agent').isOutOfSpace(),
  "the system limited the size of the agent's files",
  "the system did not limit the agent's files",
);

/** The clues `username` and `password` are the login. */
export const loginWorks = condition(
  async ({ cluster, clues }) => {
    const username = clues.get('username');
    const password = clues.get('password');
    if (username === undefined || password === undefined) return false;
    return await instrument(cluster, 'database').accepts({ username, password });
  },
  'the database accepted the login',
  'the database did not accept the login',
);

export const pluginTroubled: FaultEvidence<{ readonly is: 'crash' | 'hang' | 'flood' }> = {
  from: 'start',
  async watch({ cluster, parameters: { is } }) {
    const before = await pluginState(cluster);
    return {
      async during() {
        const now = await pluginState(cluster);
        const isNew = now.process !== before.process;
        // A node ends a plug-in that floods, perhaps before it has responded.
        if (isNew && is !== 'hang') return { seen: true, what: 'the plug-in ran in a new process' };
        const hasBegun = is !== 'crash' && now[is] > (isNew ? 0 : before[is]);
        return finding(hasBegun, `the plug-in began to ${is}`, `the plug-in did not ${is}`);
      },
      after: () => pluginWorks(cluster),
    };
  },
};

export const pluginGone: FaultEvidence = {
  from: 'start',
  async watch({ cluster, nodes }) {
    const missing = /is missing in plugins\.folder/;
    const logged = any(await Promise.all(nodes.map((node) => logs(cluster, node, missing))));
    return {
      async during() {
        // A node only looks for the file when a request needs the plug-in.
        await pluginState(cluster).catch(() => undefined);
        return logged();
      },
      after: () => pluginWorks(cluster),
    };
  },
};

async function lastBackup(cluster: Observed) {
  const call = await callAtLeader(cluster);
  return (await call('cluster.backups', {})).last;
}

async function pluginWorks(cluster: Observed) {
  const { flood } = await pluginState(cluster);
  return finding(flood === 0, 'the plug-in responded', 'the plug-in still flooded its node');
}

/** The plug-in's process, and how many requests hang or flood in it. */
async function pluginState(cluster: Observed) {
  const request = { mount: TROUBLED_MOUNT, path: 'fault/state' };
  const { data } = await withClient(cluster, (client) =>
    client.call('plugin.read', request, { timeoutMs: PLUGIN_CALL_MS }),
  );
  return JSON.parse(data) as Readonly<{ process: string; hang: number; flood: number }>;
}

function ofService(
  service: 'database' | 'agent',
  holds: (signs: ServiceSigns) => Promise<boolean>,
  ifSo: string,
  otherwise: string,
): FaultEvidence {
  return condition(
    ({ cluster }) => holds(instrument(cluster, service)),
    `the ${service} ${ifSo}`,
    `the ${service} ${otherwise}`,
  );
}
