import type { Check, Trouble } from './check.ts';

/** Finds external plug-ins that a node could not run as the leader, and those that have failed. */
export const pluginCheck: Check = {
  id: 'plugins',
  fromDay: 0,
  isOfCluster: true,
  isOfEachNode: true,
  subject: 'external plug-ins',
  about: 'Every node has the files of all external plug-ins, and none has failed in 10 minutes',
  problem: 'An external plug-in is missing, has failed, or has no sandbox',
  why: 'Its mounts stop, and its leases wait, while the leader cannot run it',
  async applies(facts) {
    const nodes = await facts.ofEachNode('cluster.configuration');
    return [...nodes.values()].some(({ hasPlugins }) => hasPlugins);
  },
  async look(facts) {
    const found: Trouble[] = [];
    const { members } = await facts.query('cluster.status', {});
    for (const [node, { sandbox, troubles }] of await facts.ofEachNode('catalog.status')) {
      // A read replica never leads, so it runs no plug-in.
      if (members.some(({ name, role }) => name === node && role === 'replica')) continue;
      if (sandbox === 'missing')
        found.push({
          found: `Node ${node} cannot run bubblewrap`,
          mend: 'install bubblewrap and allow user namespaces, or set plugins.sandbox to "off". Then restart the node',
        });
      for (const { plugin, usedBy, why } of troubles)
        found.push(
          usedBy === ''
            ? {
                found: `Node ${node} cannot run ${plugin}: ${why}`,
                mend: 'put the registered file into plugins.folder of this node',
              }
            : {
                found: `${plugin} failed for ${usedBy} on node ${node}: ${why}`,
                mend: 'it is restarted by itself, and reported for 10 minutes. If it keeps failing, set plugins.log to see its output, and register a working version',
              },
        );
    }
    return found;
  },
};
