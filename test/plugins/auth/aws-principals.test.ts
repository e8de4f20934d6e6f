import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { signedIdentity } from '../../../src/outbound/aws/index.ts';
import { callerRequest } from '../../../src/plugins/auth/aws/caller-request.ts';
import {
  type ClientConfig,
  clientConfig,
  configuredSts,
  stsFor,
} from '../../../src/plugins/auth/aws/client-config.ts';
import { iamEndpoint } from '../../../src/plugins/auth/aws/iam.ts';
import {
  callerFrom,
  isBound,
  isPattern,
  needsPath,
} from '../../../src/plugins/auth/aws/principal.ts';

// Few names, so that many pairs are equal or begin alike.
const name = fc.constantFrom('a', 'ab', 'b');
const entity = fc.record({
  partition: fc.constantFrom('aws', 'aws-us-gov', 'aws-cn'),
  account: fc.constantFrom('111111111111', '111111111112'),
  kind: fc.constantFrom('role', 'user'),
  path: fc.constantFrom('', 'a/', 'a/b/'),
  name,
});
type Entity = typeof entity extends fc.Arbitrary<infer One> ? One : never;

const arnOf = ({ partition, account, kind, path, name: own }: Entity) =>
  `arn:${partition}:iam::${account}:${kind}/${path}${own}`;
const idOf = (one: Entity) => Buffer.from(arnOf(one)).toString('hex').slice(-100).padStart(16, 'A');
/** What STS says about it: of a role neither its path nor its own ARN. */
const callerOf = (one: Entity) => {
  const { partition, account, kind, name: own } = one;
  const isRole = kind === 'role';
  const session = `arn:${partition}:sts::${account}:assumed-role/${own}/session`;
  const found = callerFrom(
    isRole ? session : arnOf(one),
    isRole ? `${idOf(one)}:session` : idOf(one),
  );
  if (found === undefined) throw new Error(`${arnOf(one)} is no caller`);
  return found;
};

describe('a role that is bound to callers from AWS', () => {
  it('accepts exactly those whose whole ARN its patterns name', () => {
    const length = fc.nat(60);
    fc.assert(
      fc.property(entity, entity, length, fc.boolean(), (caller, bound, cut, isWhole) => {
        const whole = arnOf(bound);
        const start = 'arn:aws-us-gov:iam::111111111112:'.length;
        const pattern = isWhole ? whole : `${whole.slice(0, start + cut)}*`;
        fc.pre(isPattern(pattern));
        const wanted = isWhole
          ? arnOf(caller) === whole
          : arnOf(caller).startsWith(pattern.slice(0, -1));
        const ids = isWhole ? { [pattern]: idOf(bound) } : {};
        const to = { patterns: [pattern], ids };
        expect(isBound(to, callerOf(caller), arnOf(caller))).toBe(wanted);
        // Without its path, a caller is accepted only if the path makes no difference.
        const isKnown = isBound(to, callerOf(caller));
        expect(isKnown && !wanted).toBe(false);
        expect(!wanted || isKnown || needsPath(to, callerOf(caller))).toBe(true);
      }),
      { numRuns: 2_000 },
    );
  });

  it('without unique ids still accepts no other name, account, kind or partition', () => {
    fc.assert(
      fc.property(entity, entity, (caller, bound) => {
        const to = { patterns: [arnOf(bound)], ids: {} };
        // Names of roles are unique in an account, so only their path can differ.
        const path = caller.kind === 'role' ? caller.path : bound.path;
        const wanted = arnOf(caller) === arnOf({ ...bound, path });
        expect(isBound(to, callerOf(caller))).toBe(
          wanted && (caller.kind === 'role' || caller.path === bound.path),
        );
      }),
      { numRuns: 2_000 },
    );
  });

  it.each([
    'arn:aws:iam::111111111111:root',
    'arn:aws:sts::111111111111:federated-user/ana',
    'arn:aws:sts::111111111111:assumed-role/a/b/c',
    'arn:aws:iam::1:user/ana',
    'arn:other:iam::111111111111:user/ana',
    'arn:aws:iam::111111111111:user/ana\n',
  ])('has no caller %j', (arn) => {
    expect(callerFrom(arn, 'AIDAXXXXXXXXXXXXXXXX')).toBeUndefined();
  });
});

describe('the STS that the vault calls', () => {
  const own = {
    ...clientConfig.defaults,
    stsEndpoint: 'https://sts.internal/',
    stsRegion: 'eu-west-1',
  };

  it('is the configured one, whatever the client has signed for', () => {
    const signed = { host: 'sts.us-west-2.amazonaws.com', region: 'us-west-2' };
    expect(stsFor(own, signed)).toEqual({ url: own.stsEndpoint, region: own.stsRegion });
    expect(stsFor(clientConfig.defaults, signed)?.url).toBe('https://sts.amazonaws.com/');
  });

  it('can be that of the client’s region if the settings say so, and then only one of AWS', () => {
    const config = { ...own, useStsRegionFromClient: true };
    const urlOf = (host: string, region: string) => stsFor(config, { host, region })?.url;
    expect(urlOf('sts.us-west-2.amazonaws.com', 'us-west-2')).toBe(
      'https://sts.us-west-2.amazonaws.com/',
    );
    expect(urlOf('sts.amazonaws.com', 'us-east-1')).toBe('https://sts.amazonaws.com/');
    for (const [host, region] of [
      ['sts.example.com', 'us-west-2'],
      ['sts.us-west-2.amazonaws.com', 'eu-west-1'],
      ['sts.amazonaws.com', 'eu-west-1'],
      ['127.0.0.1', 'us-west-2'],
    ] as const)
      expect(urlOf(host, region)).toBeUndefined();
  });
});

describe('a login of our own client', () => {
  const FIPS = { AWS_USE_FIPS_ENDPOINT: 'true' };
  function hostFor(config: Partial<ClientConfig>, region: string, environment = {}): string {
    const sent = signedIdentity(
      { accessKey: 'A', secretKey: 's' },
      { region, environment, nowMs: 0 },
    );
    const bytes = (name: string) => Buffer.from(sent[name] ?? '', 'base64');
    const request = {
      iamHttpRequestMethod: 'POST',
      iamRequestUrl: bytes('iam_request_url'),
      iamRequestBody: bytes('iam_request_body'),
      iamRequestHeaders: bytes('iam_request_headers').toString(),
    };
    return new URL(callerRequest({ ...clientConfig.defaults, ...config }, request, 0).sts.url).host;
  }
  const REGIONAL = 'sts.us-east-1.amazonaws.com';

  it.each([
    [{ stsRegion: 'us-east-1' }, 'us-east-1', {}, REGIONAL],
    [{ stsRegion: 'us-east-1' }, '', {}, 'sts.amazonaws.com'],
    [{ stsEndpoint: `https://${REGIONAL}` }, 'us-east-1', {}, REGIONAL],
    [{ stsEndpoint: 'https://sts.amazonaws.com' }, 'us-east-1', {}, REGIONAL],
    [{}, 'us-east-1', {}, REGIONAL],
    [{}, '', FIPS, 'sts-fips.us-east-1.amazonaws.com'],
    [{ useStsRegionFromClient: true }, 'us-west-2', FIPS, 'sts-fips.us-west-2.amazonaws.com'],
    [{ stsRegion: 'eusc-de-east-1' }, 'eusc-de-east-1', {}, 'sts.eusc-de-east-1.amazonaws.eu'],
  ])('goes to the host that it is signed for: %j, %j, %j', (config, region, environment, host) => {
    expect(hostFor(config, region, environment)).toBe(host);
  });

  it.each([
    [{}, 'eu-west-1'],
    [{ stsRegion: 'eu-west-1' }, ''],
    [{ stsEndpoint: 'https://sts-fips.us-east-1.amazonaws.com' }, 'us-east-1'],
  ])(
    'is refused for another region, or another host than the configured one: %j, %j',
    (config, region) => {
      expect(() => hostFor(config, region)).toThrow(
        expect.objectContaining({ code: 'auth.wrong-credentials' }),
      );
    },
  );
});

it('IAM is that of the partition in which the configured STS is', () => {
  expect(iamEndpoint({ ...clientConfig.defaults, stsRegion: 'eusc-de-east-1' }).url).toBe(
    'https://iam.eusc-de-east-1.amazonaws.eu/',
  );
  const own = {
    ...clientConfig.defaults,
    stsRegion: 'us-gov-east-1',
    iamEndpoint: 'https://iam.internal/',
  };
  expect(iamEndpoint(own)).toEqual({ url: own.iamEndpoint, region: 'us-gov-west-1' });
  expect(
    configuredSts({ ...clientConfig.defaults, stsEndpoint: 'https://sts.internal/' }).region,
  ).toBe('us-east-1');
});
