import {
  algorithmOf,
  extensions,
  keyIdOf,
  readCertificate,
  signCertificate,
} from '../../../../formats/x509/index.ts';
import { newUuid } from '../../../../lib/index.ts';
import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import { authorityLife, authorityNames, keptName, ofAuthority } from '../authority-certificate.ts';
import { authorityKey } from '../authority-key.ts';
import { uninheritedLimits } from '../authority-limits.ts';
import { createMissingCrls } from '../crl/crl-job.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { storeCertificate } from '../issue-certificate.ts';
import { crlIdOf, findIssuer, followLatest, issuersWith, putIssuer } from '../issuers.ts';
import { inForm, requireForm, withKey } from '../key-text.ts';
import { readKey } from '../keys.ts';
import {
  authorityFields,
  certificateFields,
  certificateWithKey,
  issuerFields,
  mount,
  newKeyFields,
  privateKeyFields,
  warnings,
} from '../messages.ts';
import { EMPTY_NAME_BYTES } from '../plan-certificate.ts';
import { formatSerial, newSerial } from '../serial-number.ts';
import { urlsConfig, urlsOfRoot } from '../urls.ts';

const exported = {
  type: 'string',
  max: 16,
  about:
    '"internal": the key never leaves the vault; "exported": it is returned once; "existing": see keyRef; "kms": it is in an HSM, see managedKeyName',
} as const;
const { caChain: _, beginsAtMs: __, ...rootFields } = certificateFields;

export const generateRoot: Operation = defineOperation({
  name: 'pki.generateRoot',
  summary: 'Creates a root CA',
  pathTemplate: '{mount}/root/generate/{exported}',
  http: {
    alsoAt: ['{mount}/issuers/generate/root/{exported}', '{mount}/root/rotate/{exported}'],
    defaultsAt: { '{mount}/root/rotate/{exported}': { isNext: true } },
  },
  capability: 'update',
  engine: 'pki',
  addsData: true,
  request: {
    mount,
    exported,
    issuerName: issuerFields.issuerName,
    isNext: {
      since: '0.5.0',
      type: 'bool',
      httpName: [],
      about: 'Without issuerName, name it "next" if that name is free',
    },
    ...authorityFields,
    ...newKeyFields,
  },
  response: {
    revision,
    ...rootFields,
    certificate: certificateWithKey,
    ...issuerFields,
    ...privateKeyFields,
    warnings,
  },
  run: {
    kind: 'procedure',
    async handle(c, request) {
      const requested = withoutEmptyTexts(request);
      requireForm(requested);
      const names = authorityNames(requested);
      const life = authorityLife(requested, c);
      const { key, store, exportedKey: ofKey } = await authorityKey(c, requested);
      const { result: stored } = await c.transact(async (storage) => {
        const at = { storage, mount: c.mount };
        const sameKey = await issuersWith(at, key.publicKey);
        return {
          urls: urlsConfig.current(at),
          own: urlsOfRoot(at),
          previous: findIssuer(at, 'default'),
          sameKey,
        };
      });
      const { urls, own, previous, sameKey } = stored;
      const subject = keptName(
        names.subject,
        sameKey.map(({ certificate }) => certificate.subject),
      );
      const signature = { bits: requested.signatureBits, isPss: requested.usePss };
      const serial = newSerial(c.random, life.notAfterMs);
      const chosen = extensions.present([
        ...ofAuthority(requested, requested.maxPathLength),
        extensions.subjectKeyId(keyIdOf(key.publicKey)),
        extensions.authorityKeyId(keyIdOf(key.publicKey)),
        ...extensions.authorityUrls(own),
        extensions.altNames(names.altNames, true),
      ]);
      const certificate = await signCertificate(
        {
          serial,
          subject,
          publicKey: key.publicKey,
          ...life,
          extensions: chosen,
        },
        { name: subject, key, signature },
      );
      const id = newUuid(c.random);
      const hasUrls = urls.ocspServers.length + urls.issuingCertificates.length > 0;
      const answer = (issuerName: string, keyId: string, keyName: string) => ({
        certificate: withKey(inForm(certificate, requested), requested, ofKey),
        issuingCa: inForm(certificate, requested),
        serial: formatSerial(serial),
        endsAtMs: life.notAfterMs,
        issuerId: id,
        issuerName,
        keyId,
        keyName,
        ...ofKey,
        warnings: [
          ...life.warnings,
          ...uninheritedLimits(previous, chosen),
          ...(subject.length > EMPTY_NAME_BYTES ? [] : [NO_SUBJECT]),
          ...(hasUrls ? [] : [NO_URLS]),
        ],
      });
      const { result } = await c.transact(
        async (storage) => {
          const at = { storage, mount: c.mount, nowMs: c.nowMs };
          const keyId = await store(at);
          const read = readCertificate(certificate);
          const isNext = requested.isNext && findIssuer(at, 'next') === undefined;
          const name = requested.issuerName || (isNext ? 'next' : '');
          await putIssuer(at, {
            id,
            name,
            certificate: read,
            signature: algorithmOf(key.type, signature).name,
          });
          followLatest(at, [id]);
          storeCertificate(at, serial, {
            certificate: certificate.toString('base64'),
            crlId: crlIdOf(read),
            issuedAtMs: c.nowMs,
          });
          return answer(name, keyId, readKey(at, keyId)?.record.name ?? '');
        },
        { answer: (response) => response },
      );
      await createMissingCrls(c);
      return result;
    },
  },
});

const NO_SUBJECT =
  'The CA has no name, so many programs will reject the certificates that it issues. Set common_name';
const NO_URLS = 'Certificates will not contain URLs for their issuer and CRL: set config/urls';
