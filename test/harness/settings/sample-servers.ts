import { hash } from 'node:crypto';
import { mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issue, revoke } from '../certificates.ts';
import { hasDirectory, startDirectory } from '../directory.ts';
import { ConfiguredHsm } from '../managed-keys.ts';
import {
  startYieldingAcme,
  startYieldingAws,
  startYieldingBroker,
  startYieldingCloud,
} from '../outside.ts';
import { hasPostgres, startPostgres } from '../servers/postgres.ts';
import { softHsmInstalled } from '../softhsm.ts';

/** The names for which the servers have accounts. One begins with the other, which a careless delete would confuse. */
export type SampleName = 'sample' | 'sam';
const NAMES: readonly SampleName[] = ['sample', 'sam'];

/** Part of every credential in a sample, except private keys. */
export const CREDENTIAL = 'CanaryCredential';

/** The program is registered, but never runs. */
const PROGRAM = '#!/bin/sh\n';

export const canStartRealServers = hasPostgres && hasDirectory && softHsmInstalled;

export type SampleServers = Awaited<ReturnType<typeof startSampleServers>>;

/**
 * Starts what the samples refer to, all on loopback. Several vaults can share it.
 * @param options.hasRealServers also starts PostgreSQL, OpenLDAP and SoftHSM.
 */
export async function startSampleServers({ hasRealServers = false } = {}) {
  // oxlint-disable-next-line no-restricted-globals -- tests run on Node 24
  await using stack = new AsyncDisposableStack();
  const pluginFolder = await realpath(await mkdtemp(join(tmpdir(), 'strongroom-plugins-')));
  stack.defer(() => rm(pluginFolder, { recursive: true }));
  await writeFile(join(pluginFolder, 'program'), PROGRAM, { mode: 0o700 });
  const ca = await issue({ name: 'CN=sample', isCa: true }, Date.now());
  const servers = {
    acme: stack.use(await startYieldingAcme()).uri,
    aws: stack.use(await startYieldingAws()).uri,
    broker: stack.use(await startYieldingBroker()).uri,
    cloud: stack.use(await startYieldingCloud()).uri,
    real: hasRealServers ? await startRealServers(stack) : undefined,
    certificate: ca.certificate,
    crl: await revoke(ca, [], Date.now()),
    pluginFolder,
    pluginSha256: hash('sha256', PROGRAM),
  };
  const started = stack.move();
  return { ...servers, [Symbol.asyncDispose]: () => started.disposeAsync() };
}

async function startRealServers(stack: AsyncDisposableStack) {
  const postgres = stack.use(await startPostgres([], 'trust'));
  const directory = stack.use(await startDirectory());
  for (const name of NAMES) {
    await postgres.query(`CREATE ROLE root_${name} SUPERUSER LOGIN; CREATE ROLE app_${name} LOGIN`);
    for (const cn of [name, `lent-${name}`])
      await directory.admin.add(`cn=${cn},${directory.base}`, {
        objectClass: 'person',
        cn,
        sn: cn,
      });
  }
  return { postgres, directory, hsm: stack.use(await ConfiguredHsm.start()) };
}
