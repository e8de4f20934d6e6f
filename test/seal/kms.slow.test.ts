import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { hex } from '../../src/lib/index.ts';
import { callJsonService } from '../../src/outbound/aws/index.ts';
import { anywhere } from '../../src/outbound/reach/index.ts';
import type { KmsSlotConfig, Seal, SealOptions, SlotConfig } from '../../src/seal/index.ts';
import { type KeyServices, startKeyServices } from '../harness/key-services.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { hasMoto, type Moto, startMoto } from '../harness/servers/moto.ts';

const NONE = { shares: 0, threshold: 0 };
const REGION = 'eu-central-1';

interface Cloud {
  readonly slot: KmsSlotConfig;
  /** The key's full name, which a seal's records show. */
  readonly key: string;
  /** Takes the right to use the key from the nodes, or gives it back. */
  forbid(isForbidden: boolean): Promise<void>;
  /** Disables the key, or enables it again. */
  disable(isDisabled: boolean): Promise<void>;
}

const open: AsyncDisposable[] = [];
const seals: Seal[] = [];
afterEach(async () => {
  await Promise.all(seals.splice(0).map((seal) => seal[Symbol.asyncDispose]()));
});
afterAll(async () => {
  await Promise.all(open.map((one) => one[Symbol.asyncDispose]()));
});

async function aws(): Promise<Cloud> {
  const moto: Moto = await startMoto();
  open.push(moto);
  const rights = ['kms:CreateKey', 'kms:CreateAlias'];
  const admin = await moto.addUser('admin', rights);
  const node = await moto.addUser('node', ['kms:Encrypt', 'kms:Decrypt']);
  const environment = {
    AWS_ACCESS_KEY_ID: node.accessKey,
    AWS_SECRET_ACCESS_KEY: node.secretKey,
  };
  const ask = (action: string, fields: object) =>
    callJsonService(
      'kms',
      action,
      { ...fields },
      {
        credentials: admin,
        reach: anywhere,
        endpoint: { url: moto.url, region: REGION },
        signal: AbortSignal.timeout(10_000),
      },
    );
  const { KeyMetadata } = await ask('CreateKey', {});
  const { Arn: key, KeyId } = KeyMetadata as { readonly Arn: string; readonly KeyId: string };
  await ask('CreateAlias', { AliasName: 'alias/vault', TargetKeyId: KeyId });
  const service = {
    kind: 'awskms',
    key: 'alias/vault',
    region: REGION,
    endpoint: moto.url,
  } as const;
  return {
    disable: () => Promise.reject(new Error('moto goes on with a disabled key')),
    slot: { kind: 'awskms', name: 'cloud', service, environment },
    key,
    async forbid(isForbidden) {
      const action = isForbidden ? 'kms:ListKeys' : ['kms:Encrypt', 'kms:Decrypt'];
      const Statement = [{ Effect: 'Allow', Action: action, Resource: '*' }];
      await moto.ask('iam', 'PutUserPolicy', {
        UserName: 'node',
        PolicyName: 'own',
        PolicyDocument: JSON.stringify({ Version: '2012-10-17', Statement }),
      });
    },
  };
}

let services: KeyServices;
const faults = {
  async forbid(isForbidden: boolean) {
    services.forbidden = isForbidden ? /./ : undefined;
  },
  async disable(isDisabled: boolean) {
    for (const version of services.versions) version.isDisabled = isDisabled;
  },
};

async function google(): Promise<Cloud> {
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-kms-'));
  open.push({ [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) });
  const file = join(folder, 'account.json');
  writeFileSync(file, services.googleFile);
  const environment = { GOOGLE_APPLICATION_CREDENTIALS: file };
  const { googleKey: key, url: endpoint } = services;
  const slot = { kind: 'gcpckms', name: 'cloud', environment } as const;
  return {
    slot: { ...slot, service: { kind: 'gcpckms', key, endpoint } },
    key,
    ...faults,
  };
}

async function azure(): Promise<Cloud> {
  const environment = {
    AZURE_TENANT_ID: 'shop',
    AZURE_CLIENT_ID: 'vault',
    AZURE_CLIENT_SECRET: 'a secret',
    AZURE_AUTHORITY_HOST: services.url,
  };
  const key = services.azureKey;
  return {
    slot: {
      kind: 'azurekeyvault',
      name: 'cloud',
      service: { kind: 'azurekeyvault', key },
      environment,
    },
    key: `${key}/${'1'.padStart(32, '0')}`,
    ...faults,
  };
}

const clouds = [
  // moto goes on with a disabled key.
  { name: 'AWS KMS', start: aws, isThere: hasMoto(), canDisable: false },
  { name: 'Google Cloud KMS', start: google, isThere: true, canDisable: true },
  { name: 'Azure Key Vault', start: azure, isThere: true, canDisable: true },
];

beforeAll(async () => {
  services = await startKeyServices();
  open.push(services);
});

describe.each(clouds)('a seal with a key in $name', (one) => {
  let cloud: Cloud;
  beforeEach(({ skip }) => skip(!one.isThere));
  beforeAll(async () => {
    if (one.isThere) cloud = await one.start();
  });

  const node = (
    records: MemorySealRecords,
    slots: readonly SlotConfig[],
    options: Partial<SealOptions> = {},
  ) => {
    const seal = nodeSeal(records, slots, options);
    seals.push(seal);
    return seal;
  };
  const rootOf = (seal: Seal): string => {
    let root = '';
    seal.onUnsealed((secret) => {
      root = hex(secret.reveal());
    })();
    return root;
  };

  it('opens on every node by itself, also after the root key and the slot were renewed', async () => {
    const records = new MemorySealRecords();
    const first = node(records, [cloud.slot]);
    const { root } = await first.initialize(NONE);
    expect(first.status()).toMatchObject({ state: 'unsealed', restartReady: true });
    const second = node(records, [cloud.slot]);
    await second.unseal();
    expect(rootOf(second)).toBe(hex(root.reveal()));

    await second.rotateRoot({ reseal: () => new Map() });
    await second.rotateKek('cloud');
    const third = node(records, [cloud.slot]);
    expect(await third.unseal()).toMatchObject({ kind: 'unsealed' });
    expect(rootOf(third)).toBe(rootOf(second));
    expect(rootOf(third)).not.toBe(hex(root.reveal()));
  });

  it('takes over from key shares, and its records name the exact key', async () => {
    const records = new MemorySealRecords();
    const seal = node(records, [{ kind: 'shamir', name: 'people' }]);
    await seal.initialize({ shares: 3, threshold: 2 });
    seal.learn(cloud.slot);
    await seal.addSlot(cloud.slot);
    await seal.removeSlot('people');
    const named = new TextDecoder('latin1').decode(records.read('seal/slots/cloud'));
    expect(named).toContain(cloud.key);
    expect(await node(records, [cloud.slot]).unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('says why it does not open, and opens once that is repaired', async () => {
    const records = new MemorySealRecords();
    await node(records, [cloud.slot]).initialize(NONE);
    const restarted = node(records, [cloud.slot]);
    const slot = () => restarted.status().slots[0];

    await cloud.forbid(true);
    expect(await restarted.unseal()).toMatchObject({ kind: 'waiting' });
    expect(slot()).toMatchObject({ health: 'unreachable' });
    expect(slot()?.reason).toContain(`${one.name} does not let this node use the key`);
    await cloud.forbid(false);

    expect(await restarted.unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it.runIf(one.canDisable)('says so if the key is disabled', async () => {
    const records = new MemorySealRecords();
    await node(records, [cloud.slot]).initialize(NONE);
    const restarted = node(records, [cloud.slot]);
    await cloud.disable(true);
    expect(await restarted.unseal()).toMatchObject({ kind: 'waiting' });
    expect(restarted.status().slots[0]?.reason).toContain('disabled');
    await cloud.disable(false);
  });

  // moto decrypts with whatever key the ciphertext names.
  it.runIf(one.canDisable)(
    'opens only with the configured key, whatever the records name',
    async () => {
      const records = new MemorySealRecords();
      await node(records, [cloud.slot]).initialize(NONE);
      const { service } = cloud.slot;
      const other = { ...cloud.slot, service: { ...service, key: `${service.key}-2` } };
      expect(await node(records, [other]).unseal()).toMatchObject({ kind: 'waiting' });
    },
  );

  it('opens no envelope that was made for another cluster', async () => {
    const records = new MemorySealRecords();
    await node(records, [cloud.slot]).initialize(NONE);
    const others = new MemorySealRecords();
    const clusterId = 'ff'.repeat(16);
    await node(others, [cloud.slot], { clusterId }).initialize(NONE);
    await others.write(new Map([['seal/slots/cloud', records.read('seal/slots/cloud')]]));
    expect(await node(others, [cloud.slot], { clusterId }).unseal()).toMatchObject({
      kind: 'waiting',
    });
  });
});
