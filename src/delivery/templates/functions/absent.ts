const CONSUL =
  'byKey byMeta byPort byTag caLeaf caRoots connect datacenters explode exportedServices key keyExists keyOrDefault ls node nodes partitions peerings safeLs safeTree service services tree';
const NOMAD =
  'nomadService nomadServices nomadVar nomadVarExists nomadVarList nomadVarListSafe nomadVars';
const PROGRAMS = 'plugin';
const SHOWN = 'spew_dump spew_printf spew_sdump spew_sprintf';
const MADE =
  'sprig_bcrypt sprig_buildCustomCert sprig_decryptAES sprig_derivePassword sprig_encryptAES sprig_genCA sprig_genCAWithKey sprig_genPrivateKey sprig_genSelfSignedCert sprig_genSelfSignedCertWithKey sprig_genSignedCert sprig_genSignedCertWithKey sprig_htpasswd';

const REASONS: ReadonlyMap<string, string> = new Map([
  ...reasons(CONSUL, 'reads from Consul, which is not supported: store the value in a secret'),
  ...reasons(NOMAD, 'reads from Nomad, which is not supported: store the value in a secret'),
  ...reasons(
    PROGRAMS,
    'runs a program, which no template may: let the command of the template do it',
  ),
  ...reasons(SHOWN, 'prints secrets for debugging, and is not there: use toJSONPretty'),
  ...reasons(MADE, 'makes something new each time: let the vault make it, and read it with secret'),
  ...reasons(
    'sprig_toDate sprig_mustToDate',
    'reads times by a layout, and is not there: keep the seconds since 1970',
  ),
  ...reasons('sprig_semver sprig_semverCompare', 'compares versions, and is not there'),
  ...reasons('sprig_b32dec', 'is not there: keep the text in Base64'),
  ...reasons('sprig_shuffle', 'makes another text each time, and is not there'),
  ['sockaddr', 'sockaddr is not there: hand the address over as a variable, and read it with env'],
  ['sprig_getHostByName', 'sprig_getHostByName queries name servers, which templates may not do'],
]);

/** Why a function of consul-template is missing here, and what to use instead. */
export function absent(name: string): string | undefined {
  return REASONS.get(name);
}

function reasons(names: string, why: string): readonly (readonly [string, string])[] {
  return names.split(' ').map((name) => [name, `${name} ${why}`] as const);
}
