/** One valid setting of every kind, for tests of what must hold for all of them. */
import { Networks, type Payload } from '../../../src/lib/index.ts';
import { ExternalPlugins } from '../../../src/plugins/external/index.ts';
import { NO_PLUGINS } from '../../../src/plugins/external/plugin-settings.ts';
import { allOperations, plugins } from '../../../src/server/plugins.ts';
import {
  type Operation,
  requestOf,
  type SettingKind,
  settingKinds,
} from '../../../src/vault/index.ts';
import { templateParts } from '../../../src/vault/plugin/operations/path-template.ts';
import type { SampleName, SampleServers } from './sample-servers.ts';
import { type Call, NEEDS_REAL_SERVERS, samplesOf } from './samples.ts';

export interface SampleSetting {
  readonly kind: SettingKind;
  /** The values of its first write, with credentials and the fields of the path. `requestOf` makes a request of them. */
  readonly sent: Payload;
  /** The request that reads it. */
  readonly target: Payload;
}

export const allKinds = settingKinds(allOperations());

/** The options of `startVault` for a vault that accepts all samples. */
export function sampleVaultOptions({ real, pluginFolder }: SampleServers) {
  const external = new ExternalPlugins({
    ...NO_PLUGINS,
    folder: pluginFolder,
    sandbox: 'off',
    allowEnv: ['KEY'],
  });
  const all = plugins(undefined, false, real?.hsm.keys, undefined, undefined, external);
  return {
    plugins: all.filter(({ type }) => type !== 'kv'),
    external,
    allowAddresses: new Networks(['127.0.0.1']),
  };
}

/**
 * Mounts every engine and auth method at its type, and creates the settings named "sample".
 * @param isWanted leaves kinds out. The others must not depend on them.
 * @returns them by the name of their write.
 */
export async function createEverySetting(
  call: Call,
  servers: SampleServers,
  isWanted: (kind: SettingKind) => boolean = () => true,
): Promise<ReadonlyMap<string, SampleSetting>> {
  await mountEveryType(call);
  const created = new Map<string, SampleSetting>();
  for (const name of Object.keys(samplesOf('sample', servers))) {
    const kind = allKinds.find(({ put }) => put.name === name);
    if (!kind || !isWanted(kind) || (!servers.real && NEEDS_REAL_SERVERS.includes(name))) continue;
    try {
      const sent = await prepareSample(call, servers, kind, 'sample');
      const response = await call(name, requestOf(kind, sent));
      created.set(name, { kind, sent, target: targetOf(kind, sent, response) });
    } catch (cause) {
      throw new Error(`Cannot create the sample of ${name}`, { cause });
    }
  }
  return created;
}

export async function mountEveryType(call: Call): Promise<void> {
  const mounted = new Set<string>();
  for (const { engine, pathTemplate } of allKinds.map(({ put }) => put)) {
    const operation = pathTemplate.startsWith('auth/') ? 'namespace.enableAuth' : 'namespace.mount';
    if (engine === undefined || mounted.has(operation + engine)) continue;
    mounted.add(operation + engine);
    await call(operation, { path: engine, type: engine });
  }
}

/** Creates what a sample needs. @returns the values of its first write. */
export async function prepareSample(
  call: Call,
  servers: SampleServers,
  { put }: SettingKind,
  name: SampleName,
): Promise<Payload> {
  const sample = samplesOf(name, servers)[put.name];
  if (sample === undefined) throw new Error(`Add a sample for ${put.name} to samples.ts`);
  const inPath = pathFields(put).map((field) => [field, field === 'mount' ? put.engine : name]);
  return {
    ...Object.fromEntries(inPath),
    ...(typeof sample === 'function' ? await sample(call) : sample),
  };
}

/** The request that reads what a write has created. */
export function targetOf({ get, put }: SettingKind, sent: Payload, response: Payload): Payload {
  const names = pathFields(pathFields(put).length > 0 ? put : get);
  return Object.fromEntries(names.map((name) => [name, sent[name] ?? response[name]]));
}

export function pathFields({ pathTemplate }: Operation): readonly string[] {
  return templateParts(pathTemplate).filter((_, at) => at % 2 === 1);
}
