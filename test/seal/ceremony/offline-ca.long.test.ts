import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  CeremonyFolder,
  checkTranscript,
  identityText,
  shippedScript,
} from '../../../src/seal/ceremony/index.ts';
import { CeremonyGround, makePlayers } from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

describe.skipIf(!softHsmInstalled)('an offline root CA', () => {
  let hsm: SoftHsm;
  const write = (file: string, text: string) => writeFileSync(join(hsm.directory, file), text);
  const read = (file: string) => readFileSync(join(hsm.directory, file), 'utf8');
  const run = (program: string, args: readonly string[]) => {
    const { status, stdout, stderr } = spawnSync(program, args, {
      cwd: hsm.directory,
      encoding: 'utf8',
    });
    return { status, output: stdout + stderr };
  };
  const openssl = (line: string) => run('openssl', line.split(' ')).output;
  const ceremony = (line: string, expected = 0) => {
    const { status, output } = run(process.execPath, [
      resolve('dist/cli/main.js'),
      'ceremony',
      ...line.split(' '),
    ]);
    expect(status, `${output}`).toBe(expected);
    return output;
  };
  /** The answers give no excuse, so any deviation stops the ceremony. */
  const hold = (kind: string, more = '', answers = 'answers.json', status = 0) => {
    write('script.yaml', (shippedScript(kind) ?? '').replace(/^ {4}days:/m, `${more}\n    days:`));
    ceremony('rehearse script.yaml --answers answers.json');
    return ceremony(`run script.yaml -c hsms.json --answers ${answers}`, status);
  };
  const verifyLeaf = () =>
    openssl('verify -x509_strict -CAfile root-ca/root.pem -untrusted intermediate.pem leaf.pem');
  const checkAgainst = (crl: number) =>
    openssl(
      `verify -CAfile root-ca/root.pem -crl_check -CRLfile root-ca/crl-${crl}.pem intermediate.pem`,
    );

  beforeAll(async () => {
    hsm = new SoftHsm();
    const { module, label: token, environment } = await hsm.makeToken('offline');
    write(
      'hsms.json',
      JSON.stringify({
        hsms: [{ name: 'hsm', module, token, environment, pinFile: hsm.pinFile() }],
      }),
    );
    const players = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
    ]);
    for (const { role, locked, passphrase } of players) {
      write(role, identityText(locked));
      write('passphrase', await passphrase());
    }
    const people = players.map(({ role }) => ({
      role,
      identity: role,
      passphraseFile: 'passphrase',
    }));
    write('answers.json', JSON.stringify({ people }));
    write('alone.json', JSON.stringify({ people: people.slice(0, 1) }));
  });
  afterAll(() => hsm?.[Symbol.dispose]());

  it('is created without a cluster, also after a pause', () => {
    hold('create-root-ca', '', 'alone.json', 1);
    ceremony('resume ceremony -c hsms.json --answers answers.json');
    expect(openssl('verify -check_ss_sig -CAfile root-ca/root.pem root-ca/root.pem')).toContain(
      ': OK',
    );
    ceremony('verify ceremony --certificate root-ca/root.pem');
  });

  it("signs the PKI engine's intermediate, and OpenSSL verifies the chain", async () => {
    const slots = {
      tokens: [
        {
          name: 'seal',
          address: await hsm.makeToken('seal'),
          pinFile: hsm.pinFile(undefined, 'seal-pin'),
        },
      ],
      shares: [],
    };
    await using cluster = await CeremonyGround.start(join(hsm.directory, 'cluster'), slots, slots);
    const { call } = cluster.ground;
    const mount = 'pki';
    await call('namespace.mount', { path: mount, type: 'pki' });
    const { csr } = await call('pki.generateIntermediate', {
      mount,
      exported: 'internal',
      commonName: 'Issuing CA',
    });
    write('intermediate.csr', `\ufeff${csr.replaceAll('\n', '\r\n')}`);
    const shown = hold('sign-intermediate', '    permittedDomains: [example.org]');
    expect(shown).toMatch(
      /Permitted names: DNS "example.org".*Everyone signs.*Signed, and written/s,
    );
    const file = readdirSync(join(hsm.directory, 'root-ca')).find((name) =>
      name.startsWith('intermediate-'),
    );
    write('intermediate.pem', read(`root-ca/${file}`));
    await call('pki.importCertificates', {
      mount,
      certificate: read('intermediate.pem') + read('root-ca/root.pem'),
    });
    await call('pki.putRole', { mount, name: 'web', allowAnyName: true });
    const { certificate } = await call('pki.issue', {
      mount,
      role: 'web',
      commonName: 'www.example.org',
    });
    write('leaf.pem', certificate);
    expect(verifyLeaf()).toContain('leaf.pem: OK');
    expect(checkAgainst(1)).toContain('intermediate.pem: OK');
    write('chain.pem', read('intermediate.pem') + read('root-ca/root.pem') + read('leaf.pem'));
    expect(ceremony('verify ceremony-2 --certificate chain.pem')).toMatch(
      /Issuing CA was signed in this.*\n.*Root CA has the key that signed.*\n.*example.org has another key/,
    );
    ceremony('verify ceremony-2 --certificate leaf.pem', 3);
  });

  it('revokes it, and OpenSSL rejects it', () => {
    const serial = openssl('x509 -in intermediate.pem -noout -serial')
      .trim()
      .slice('serial='.length);
    hold('sign-crl', `    revoke: [{ serial: ${serial}, reason: caCompromise }]`);
    expect(checkAgainst(2)).toContain('certificate revoked');
    ceremony('verify ceremony ceremony-2 ceremony-3');
    expect(ceremony('page ceremony-3 --out -')).toContain('reason: caCompromise');
  });

  it('has an invalid transcript if the result is not the approved draft', () => {
    const signed = read('root-ca/root.pem').replace(/-----.*-----|\n/g, '');
    const records = new CeremonyFolder(join(hsm.directory, 'ceremony-2'))
      .records()
      .map((record) =>
        record.kind === 'done' && record.action === 'sign-draft'
          ? { ...record, evidence: { file: '', signed } }
          : record,
      );
    expect(checkTranscript(records).faults.join()).toContain('is not the approved draft');
  });
});
