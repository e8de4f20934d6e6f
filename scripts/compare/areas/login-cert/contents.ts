// What the certificates of clients and CAs say, and the settings of a role that refer to it.
import fc from 'fast-check';
import { listOf, usually } from '../../logins/login-mount.ts';
import type { Attribute, Content, TextType } from './certificates.ts';

const commonName = fc.oneof(
  fc.constantFrom('user1', 'user2', 'web.shop.example'),
  fc.constantFrom(
    'User1',
    'user1 ',
    'Smith, Ana',
    'a+b',
    '#7',
    'a\\,b',
    'CN=user1',
    'Zoë',
    'Zoe\u0308',
    '张伟',
    'WEB.shop.example',
    '*.shop.example',
    'ana@shop.example',
    'spiffe://shop.example/web',
  ),
);
const unit = fc.constantFrom('ops', 'Ops', 'dev', 'Sales, North', 'Büro');

const parts = (...attributes: readonly Attribute[]) => attributes.map((one) => [one]);

/** The ways in which real CAs arrange a subject around its common name. */
const layouts: readonly ((name: string, unit: string) => Content['subject'])[] = [
  (name) => parts(['CN', name]),
  // Active Directory, which names containers by CN, too.
  (name) => parts(['DC', 'test'], ['DC', 'corp'], ['CN', 'Users'], ['CN', name]),
  (name, unit) => parts(['DC', 'corp'], ['OU', 'Staff'], ['OU', unit], ['CN', name]),
  (name) => parts(['DC', 'corp'], ['CN', 'Users'], ['CN', name], ['email', 'ana@shop.example']),
  // The same in the order of LDAP, as people pass it to OpenSSL.
  (name) => parts(['CN', name], ['CN', 'Users'], ['DC', 'corp'], ['DC', 'test']),
  (name, unit) => parts(['C', 'DE'], ['O', 'Shop, Inc.'], ['OU', unit], ['CN', name]),
  (name, unit) => parts(['CN', name], ['OU', unit], ['O', 'Shop'], ['O', 'Bank']),
  // Grid certificates and smart cards add a number.
  (name) => parts(['DC', 'ch'], ['CN', 'ana'], ['CN', '123456'], ['CN', name]),
  (name) => [...parts(['O', 'Shop']), parts(['CN', name], ['UID', '4711']).flat()],
  (name, unit) => [parts(['OU', unit], ['OU', 'all']).flat(), ...parts(['CN', name])],
  (name) => parts(['O', 'Shop'], ['serialNumber', '4711'], ['UID', name]),
  () => [],
];

const altName = fc.constantFrom(
  'dns:web.shop.example',
  'dns:WEB.Shop.example',
  'dns:a.b.shop.example',
  'dns:shop.example',
  'dns:*.shop.example',
  'dns:xn--e1afmkfd.example',
  'dns:bank.example',
  'dns:user1',
  'email:ana@shop.example',
  'email:Ana@Shop.example',
  'email:ana+x@bank.example',
  'uri:spiffe://shop.example/web',
  'uri:spiffe://shop.example/web/a%2Fb',
  'uri:urn:uuid:7',
  'uri:SPIFFE://shop.example/web',
  'uri:https://web.shop.example:8443/a?b=c#d',
  'ip:10.0.0.7',
  'ip:2001:db8::7',
  'upn:ana@corp.test',
);

/** Active Directory's name of a template, and two of Puppet. */
const EXTENSIONS = ['1.3.6.1.4.1.311.20.2', '1.3.6.1.4.1.34380.1.1.13', '1.3.6.1.4.1.34380.1.1.1'];
const extension = fc.record({
  id: fc.constantFrom(...EXTENSIONS),
  type: fc.constantFrom<TextType>('utf8', 'utf8', 'printable', 'ia5', 'bmp', 'teletex', 'bytes'),
  text: fc.constantFrom('User', 'User', 'team:a', 'Büro', '', `User ${'long '.repeat(40)}`),
  isCritical: fc.nat(30).map((number) => number === 17),
});

const rarely = (...others: readonly Partial<Content>[]) => usually<Partial<Content>>({}, ...others);

export const clients: fc.Arbitrary<Content> = fc
  .record({
    layout: fc.constantFrom(...layouts),
    name: commonName,
    unit,
    textType: usually<TextType>('utf8', 'printable', 'bmp', 'teletex'),
    names: fc.uniqueArray(altName, { maxLength: 4 }),
    extensions: fc.uniqueArray(extension, { maxLength: 3, selector: ({ id }) => id }),
    oddity: rarely(
      { validity: 'expired' },
      { validity: 'early' },
      { hasKeyIds: false },
      { usage: 'sign' },
      { usage: 'encrypt' },
      { authority: {} },
      { purposes: ['client'] },
      { purposes: ['server', 'client'] },
      { purposes: ['server'] },
      { purposes: ['smartCard'] },
      { purposes: ['any'] },
    ),
  })
  .map(({ layout, name, unit, oddity, ...rest }) => ({
    subject: layout(name, unit),
    ...rest,
    ...oddity,
  }));

/** What a CA's certificate has besides its name. */
export const authorities = rarely(
  { validity: 'expired' },
  { hasKeyIds: false },
  { usage: 'certify' },
  { usage: 'sign' },
  { purposes: ['client'] },
  { purposes: ['server'] },
  { purposes: ['any'] },
  ...[0, 1].map((pathLength) => ({ authority: { pathLength } })),
  ...['dns:shop.example', 'dns:.shop.example', 'email:shop.example', 'uri:shop.example'].flatMap(
    (name) => [{ authority: { permits: name } }, { authority: { excludes: name } }],
  ),
);

const commonNames = [
  'user1',
  'user*',
  'Users',
  'USER1',
  '*',
  'Smith, Ana',
  'Zo*',
  '*.shop.example',
];
const hosts = ['web.shop.example', 'WEB.shop.example', '*.shop.example', '*.Shop.example', '*'];
const emails = ['ana@shop.example', '*@shop.example', 'Ana@*', '*@SHOP.example', 'ana@corp.test'];
const required = EXTENSIONS.flatMap((id) => [
  ...['User', 'User*', '*', 'team:a', 'Büro', ''].map((pattern) => `${id}:${pattern}`),
  ...['55736572', '0c0455736572', '*', '5573*'].map((pattern) => `hex:${id}:${pattern}`),
]);

export const nameRules = {
  allowed_names: listOf(...commonNames, ...hosts, ...emails, '10.0.0.7'),
  allowed_common_names: listOf(...commonNames),
  allowed_dns_sans: listOf(...hosts, 'web.shop.example.', 'пример.example', 'xn--*'),
  allowed_email_sans: listOf(...emails, '*'),
  allowed_uri_sans: listOf(
    'spiffe://shop.example/web',
    'spiffe://shop.example/*',
    'spiffe://shop.example/web/a/b',
    'SPIFFE://*',
    'urn:*',
    'https://*.shop.example*',
    '*',
  ),
  allowed_organizational_units: listOf('ops', 'OPS', 'Staff', 'Sales, North', 'B*', 'all', '*'),
  allowed_organizations: listOf('Shop', 'Shop, Inc.', 'Shop*', 'Bank', 'shop', '*'),
  required_extensions: fc.array(fc.constantFrom(...required, ...EXTENSIONS), { maxLength: 1 }),
  allowed_metadata_extensions: fc.subarray(EXTENSIONS),
};
