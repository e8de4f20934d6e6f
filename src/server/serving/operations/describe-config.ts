import type { ClusterControls } from '../../../vault/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { KmipStates } from '../ports/kmip.ts';

type ConfigDescription = Awaited<ReturnType<ClusterControls['nodeItself']['configuration']>>;

/** Groups of settings that contain only numbers and switches. */
const GROUPS = ['raft', 'replica', 'integrity', 'limits'] as const;

/**
 * The part of a node's configuration that is shown to people who may read it. Fields are listed by name, so a new one
 * stays hidden. Webhook addresses are often secret, and so may be the environment of a PKCS#11 module. Where PINs and
 * tokens come from is never shown.
 */
export function describeConfig(config: NodeConfig, kmipStates?: KmipStates): ConfigDescription {
  const settings = GROUPS.flatMap((group) =>
    Object.entries(config[group])
      .filter(([, value]) => typeof value === 'number' || typeof value === 'boolean')
      .map(([name, value]) => [`${group}.${name}`, String(value)]),
  );
  return {
    name: config.name,
    region: config.region ?? '',
    kind: config.kind,
    apiListen: config.api.listen,
    apiAddress: config.api.advertise ?? config.api.listen,
    apiPlaintext: config.api.insecurePlaintext,
    peerAddress: config.peer.advertise ?? config.peer.listen,
    metricsListen: config.metrics?.listen ?? '',
    logLevel: config.log.level,
    hasPlugins: config.plugins.folder !== undefined,
    profile: config.profile?.name ?? '',
    slots: config.seal.slots.map(({ name, kind }) => ({ name, kind })),
    settings: Object.fromEntries(settings),
    kmipPorts: kmipPortsOf(config, kmipStates),
  };
}

function kmipPortsOf({ kmip, api }: NodeConfig, states?: KmipStates) {
  const apiHost = (api.advertise ?? api.listen).replace(/:\d+$/, '');
  const ports = kmip === undefined ? [] : [kmip, ...kmip.alsoListen];
  return ports.map(({ listen, advertise, namespace, mount, listener }, at) => {
    const address = advertise ?? listen.replace(/^(0\.0\.0\.0|\[::\])/, apiHost);
    return { address, namespace, mount, listener, ...states?.[at]?.() };
  });
}
