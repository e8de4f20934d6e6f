import { latestRule, type ManagedKeys, type Plugin } from '../../../vault/index.ts';
import { type AcmeOptions, acmeParts } from './acme/acme-deps.ts';
import { acmeImporters } from './acme/importers.ts';
import { certificateLease } from './certificate-lease.ts';
import { CrlFiles } from './crl/crl-files.ts';
import { makeDueCrl } from './crl/crl-job.ts';
import { declaredKeys } from './declared-keys.ts';
import { errors } from './errors.ts';
import { revocations } from './has-revoked.ts';
import { importers } from './importers.ts';
import {
  certificateInRestore,
  crlInRestore,
  defaultItems,
  issuerInRestore,
  keyInRestore,
  revocationInRestore,
  rolesOfConfig,
} from './in-restore.ts';
import { ocspOperations } from './ocsp/ocsp-operations.ts';
import {
  getCrl,
  putCrlConfig,
  readCrlConfig,
  readCrlFile,
  rotateCrl,
  rotateDeltaCrl,
} from './operations/crl.ts';
import { deleteRoot } from './operations/delete-root.ts';
import { endingCertificates, listEnding } from './operations/ending.ts';
import { enroll, readAuthorities, revokeDevice } from './operations/enroll.ts';
import { estOperations } from './operations/est.ts';
import { generateRoot } from './operations/generate-root.ts';
import { importBundle, importCertificates } from './operations/import.ts';
import {
  crossSign,
  generateIntermediate,
  signIntermediate,
  signSelfIssued,
} from './operations/intermediate.ts';
import { issue, sign } from './operations/issue.ts';
import {
  deleteIssuer,
  getIssuer,
  listIssuers,
  patchIssuer,
  putIssuerSettings,
  readIssuerJson,
} from './operations/issuers.ts';
import { keyOperations } from './operations/keys.ts';
import {
  getCertificate,
  listCertificates,
  listRevoked,
  readAuthorityFile,
  readCertificateFile,
  readChainFile,
} from './operations/read-certificates.ts';
import { revokeCertificate, revokeWithKey } from './operations/revoke.ts';
import { revokeIssuer } from './operations/revoke-issuer.ts';
import { settingOperations } from './operations/settings.ts';
import { signVerbatim } from './operations/sign-verbatim.ts';
import { tidyOperations } from './operations/tidy.ts';
import { pkiForms } from './pki-forms.ts';
import { kinds } from './records.ts';
import { roleOperations } from './roles.ts';
import { scepOperations, scepRecords } from './scep/scep-operations.ts';
import { tidyOn } from './tidy/run-tidy.ts';

export interface PkiOptions extends AcmeOptions {
  /** Lets requests name a date after their role's `max_ttl` (profile `vault-compat`). */
  readonly isLenient?: boolean;
}

/** The PKI engine, which runs certificate authorities. They may sign with the keys in HSMs of `managedKeys`. */
export function pkiEngine(managedKeys?: ManagedKeys, options: PkiOptions = {}): Plugin {
  const crlFiles = new CrlFiles();
  const acme = acmeParts(options);
  const { isLenient } = options;
  return {
    kind: 'secrets',
    type: 'pki',
    about: 'Issues X.509 certificates from its own CAs.',
    forms: pkiForms,
    keys: declaredKeys,
    revocations,
    errors,
    // The order matters: if an HTTP request matches several paths, the first one wins.
    actions: [
      'generateRoot',
      'deleteRoot',
      'generateIntermediate',
      'crossSign',
      'signIntermediate',
      'signSelfIssued',
      'importBundle',
      'importCertificates',
      'issue',
      'sign',
      'signVerbatim',
      'revoke',
      'revokeWithKey',
      'enroll',
      'revokeDevice',
      'revokeIssuer',
      'putKey',
      'deleteKey',
      'generateKey',
      'importKey',
      'rotateCrl',
      'rotateDeltaCrl',
      'tidy',
      'cancelTidy',
      'newAcmeBinding',
      'deleteAcmeBinding',
      'acmeNewAccount',
      'acmeAccount',
      'acmeKeyChange',
      'acmeNewOrder',
      'acmeFinalize',
      'acmeAuthorization',
      'acmeChallenge',
      'acmeRevoke',
      'scepGet',
      'scepPost',
    ],
    operations: [
      generateRoot,
      deleteRoot,
      generateIntermediate,
      crossSign,
      signIntermediate,
      signSelfIssued,
      importBundle,
      importCertificates,
      issue(isLenient),
      sign(isLenient),
      signVerbatim(isLenient),
      revokeCertificate,
      revokeWithKey,
      enroll,
      readAuthorities,
      revokeDevice,
      ...estOperations,
      ...roleOperations,
      listIssuers,
      getIssuer,
      putIssuerSettings,
      patchIssuer,
      deleteIssuer,
      revokeIssuer,
      readIssuerJson,
      ...keyOperations,
      ...settingOperations,
      readCrlConfig,
      putCrlConfig,
      rotateCrl,
      rotateDeltaCrl,
      ...tidyOperations,
      ...getCrl(crlFiles),
      readCrlFile(crlFiles),
      getCertificate(crlFiles),
      readCertificateFile,
      listCertificates,
      listRevoked,
      listEnding,
      readChainFile,
      readAuthorityFile,
      ...ocspOperations(),
      ...acme.operations,
      ...scepOperations(crlFiles),
    ],
    records: {
      config: {
        number: kinds.config,
        inRestore: 'data',
        items: [
          ...defaultItems,
          // These restrict nothing, so they go back.
          ...['urls', 'cluster', 'crl', 'auto-tidy'].map((only) => ({
            only,
            label: [`setting config/${only}`, `config/${only}`] as const,
          })),
        ],
        refersTo: rolesOfConfig,
        comesWithMount: true,
        exportedTo: 'all',
      },
      key: { number: kinds.key, inRestore: keyInRestore, exportedTo: 'all' },
      issuer: {
        number: kinds.issuer,
        inRestore: issuerInRestore,
        items: [{ label: ['issuer', 'issuer/{name}'] }],
        exportedTo: 'all',
      },
      role: { number: kinds.role, inRestore: 'data', comesWithMount: true, exportedTo: 'all' },
      certificate: {
        number: kinds.certificate,
        inRestore: certificateInRestore,
        exportedTo: 'archive',
      },
      revocation: {
        number: kinds.revocation,
        inRestore: revocationInRestore,
        exportedTo: 'all',
      },
      crl: { number: kinds.crl, inRestore: crlInRestore, exportedTo: 'all' },
      crlPart: { number: kinds.crlPart, inRestore: { partOf: kinds.crl }, exportedTo: 'all' },
      crlNews: { number: kinds.crlNews, inRestore: { partOf: kinds.crl }, exportedTo: 'all' },
      crlDue: {
        number: kinds.crlDue,
        inRestore: { partOf: kinds.crl },
        exportedTo: 'all',
        ended: makeDueCrl,
      },
      tidy: {
        number: kinds.tidy,
        inMerge: 'never',
        inRestore: 'data',
        comesWithMount: true,
        exportedTo: 'all',
        ended: tidyOn,
      },
      name: { number: kinds.name, inRestore: { partOf: kinds.issuer }, exportedTo: 'all' },
      latest: { number: kinds.latest, inRestore: { partOf: kinds.certificate }, exportedTo: 'all' },
      lostDevice: {
        number: kinds.lostDevice,
        inRestore: { revocation: latestRule(['mark of a lost device', 'revoke']) },
      },
      ...acme.records,
      ...scepRecords,
    },
    ...(managedKeys === undefined ? {} : { managedKeys }),
    importers: { ...importers, ...acmeImporters },
    duties: acme.duties,
    leases: { certificate: certificateLease },
    endings: endingCertificates,
  };
}
