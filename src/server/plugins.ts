import { StrongroomError } from '../lib/index.ts';
import {
  approle,
  aws,
  azure,
  cert,
  emergency,
  exportedMethods,
  gcp,
  github,
  jwt,
  kubernetes,
  ldap,
  ldapLogins,
  scep,
  userpass,
} from '../plugins/auth/index.ts';
import {
  acmeEngine,
  awsEngine,
  azureEngine,
  databaseEngine,
  directoryEngine,
  exportedEngines,
  githubEngine,
  googleEngine,
  type KvOptions,
  kmipEngine,
  kv1Engine,
  kvEngine,
  type OutsideOptions,
  type PrepareUse,
  pkiEngine,
  type RotationResult,
  rabbitmqEngine,
  rotationOrder,
  serviceAccountEngine,
  sshEngine,
  totpEngine,
  transitEngine,
} from '../plugins/engines/index.ts';
import { ExternalPlugins, exportedHosts, hostingPlugins } from '../plugins/external/index.ts';
import {
  bookmarkPlugin,
  brokerPlugin,
  compromisePlugin,
  corsPlugin,
  counterPlugin,
  driftPlugin,
  duePlugin,
  type ExportControls,
  exportPlugin,
  type FeatureDeps,
  inventoryPlugin,
  issuerPlugin,
  leakPlugin,
  leaverPlugin,
  mountDiscoveryPlugin,
  openFeatureParts,
  pageHeaderPlugin,
  providerPlugin,
  type RestoreSources,
  restorePlugin,
  searchPlugin,
  syncPlugin,
  toolsPlugin,
  trafficPlugin,
  usagePlugin,
  whyPlugin,
} from '../plugins/features/index.ts';
import {
  declaredPlugins,
  type HsmKeys,
  managedKeyPlugin,
  managedKeys,
  noHsms,
  type Operation,
  operationsOf,
  type Plugin,
  type StepListener,
  type VaultCore,
  type VaultFeatures,
} from '../vault/index.ts';
import { certificateReader } from './cluster/certificates/index.ts';

/** The configuration for changing secrets and passwords. */
export interface RotationOptions extends KvOptions {
  /** Counts each attempt to change a password in another system. */
  readonly countAccount: (engine: 'database' | 'directory', result: RotationResult) => void;
  readonly prepareUse?: PrepareUse | undefined;
}

/**
 * Every secrets engine and auth method of a node.
 * @param outlet notifies people of emergencies.
 * @param isLenient accepts settings of older servers that leave a login open to others: the profile `vault-compat`.
 * @param hsms of this node. An engine that uses private keys gets `managedKeys(hsms)`.
 * @param acme what the node may contact to verify the owner of a name.
 * @param rotation how it may change secrets where they are used.
 * @param external runs the plug-ins that are programs of their own.
 */
export function plugins(
  outlet?: StepListener,
  isLenient = false,
  hsms: HsmKeys = noHsms,
  acme?: OutsideOptions,
  rotation?: RotationOptions,
  external = new ExternalPlugins(),
): readonly Plugin[] {
  const order = rotationOrder();
  const passwords = (engine: 'database' | 'directory') => ({
    order,
    countRotation: (result: RotationResult) => rotation?.countAccount(engine, result),
  });
  return [
    kvEngine({ ...rotation, order }),
    kv1Engine(),
    pkiEngine(managedKeys(hsms), {
      isLenient,
      ...(acme === undefined ? {} : { outside: acme }),
    }),
    transitEngine(managedKeys(hsms)),
    sshEngine(managedKeys(hsms)),
    totpEngine(),
    databaseEngine({ ...passwords('database'), external }),
    rabbitmqEngine(),
    directoryEngine({ isLenient, otherLogins: [ldapLogins], ...passwords('directory') }),
    serviceAccountEngine(),
    awsEngine(),
    githubEngine(),
    googleEngine(),
    azureEngine(),
    acmeEngine(),
    kmipEngine(rotation?.prepareUse),
    approle(),
    userpass(),
    cert(certificateReader),
    scep(),
    jwt('jwt', isLenient),
    jwt('oidc', isLenient),
    kubernetes(isLenient),
    aws(),
    gcp(),
    azure(),
    ldap(isLenient),
    github(),
    emergency(outlet),
    managedKeyPlugin(hsms),
    ...hostingPlugins(external),
  ];
}

export type Features = FeatureDeps & VaultFeatures;

/** The features above the core of a vault, for `createVault`. */
export function features(
  core: VaultCore,
  exportControls?: ExportControls,
  sources?: RestoreSources,
): Features {
  const deps = openFeatureParts(core);
  const exports = exportsOf(deps, exportControls);
  const restores = restorePlugin({ ...deps, exported, sources });
  return {
    ...deps,
    plugins: [...featurePlugins(deps), exports, restores],
    forget() {
      deps.forget();
      restores.forget();
      exports.forget();
    },
    stop() {
      deps.stop();
      restores.forget();
      exports.forget();
    },
  };
}

const exported = { ...exportedEngines, ...exportedMethods, ...exportedHosts };

function exportsOf({ core, due, copier }: FeatureDeps, given?: ExportControls) {
  return exportPlugin({
    core,
    due,
    wakeSync: () => copier.settingsChanged(),
    exported,
    controls() {
      if (given !== undefined) return given;
      throw new StrongroomError('request.unknown-operation', 'This process cannot export keys');
    },
  });
}

function featurePlugins(deps: FeatureDeps): readonly Plugin[] {
  const { core, pace, values, leakRegistry, refusals, noted } = deps;
  const { backend, engines, storage } = core;
  const address = () => core.cluster.address();
  return [
    toolsPlugin(),
    corsPlugin(),
    pageHeaderPlugin(),
    counterPlugin(),
    trafficPlugin(() => core.cluster.otherNodes),
    usagePlugin(core),
    mountDiscoveryPlugin(core),
    searchPlugin({ pace, engines }),
    inventoryPlugin({ pace, engines, noted }, core),
    compromisePlugin(core),
    duePlugin(),
    bookmarkPlugin(),
    brokerPlugin(backend.deliveries),
    syncPlugin(deps),
    whyPlugin({ ...core, refusals }),
    driftPlugin(backend.deliveries),
    leaverPlugin(core, engines),
    leakPlugin({ values, leakRegistry, storage }, engines),
    issuerPlugin({ ...core, address }),
    providerPlugin({ ...core, address }),
  ];
}

/** Every plug-in of a node, for its declarations only, such as the rights that an operation needs. They can't run. */
export function allPlugins(): readonly Plugin[] {
  const idle = { core: { backend: {} } } as FeatureDeps;
  return declaredPlugins([
    ...featurePlugins(idle),
    exportsOf(idle),
    restorePlugin({ ...idle, exported, sources: undefined }),
    ...plugins(),
  ]);
}

/** Every operation by name, for its declaration only. */
export function allOperations(): ReadonlyMap<string, Operation> {
  return operationsOf(allPlugins());
}
