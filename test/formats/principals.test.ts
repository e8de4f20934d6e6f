import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  arnText,
  principalOf,
  projectOfAccount,
  readArn,
  roleOfSession,
} from '../../src/formats/principals/index.ts';

const partition = fc.constantFrom('aws', 'aws-cn', 'aws-us-gov');
const account = fc.stringMatching(/^\d{12}$/);
const name = fc.stringMatching(/^[\w+=,.@-]{1,64}$/);

it('every part of an ARN is read back, also a resource with colons', () => {
  const arns = fc.record({
    partition,
    service: fc.constantFrom('iam', 'kms'),
    region: fc.constantFrom('', 'eu-central-1'),
    account,
    resource: fc.array(name, { minLength: 1, maxLength: 3 }).map((names) => names.join(':')),
  });
  fc.assert(
    fc.property(arns, (arn) => {
      expect(readArn(arnText(arn))).toEqual(arn);
    }),
    { seed: 1 },
  );
});

it('a role is the same principal under any path, and in any session', () => {
  fc.assert(
    fc.property(fc.record({ partition, account, name }), name, (role, other) => {
      const at = (service: string) => `arn:${role.partition}:${service}::${role.account}`;
      const wanted = { ...role, kind: 'role' };
      expect(principalOf(`${at('iam')}:role/${other}/${role.name}`)).toEqual(wanted);
      expect(roleOfSession(`${at('sts')}:assumed-role/${role.name}/${other}`)).toEqual(wanted);
      expect(principalOf(`${at('sts')}:role/${role.name}`)).toBeUndefined();
    }),
    { seed: 1 },
  );
});

it('only the domain of a service account names its project', () => {
  expect(projectOfAccount('ci@my-shop.iam.gserviceaccount.com')).toBe('my-shop');
  expect(projectOfAccount('ci@my-shop.iam.gserviceaccount.com.example')).toBeUndefined();
});
