import {
  commonNameIn,
  extensionIds,
  readAltNames,
  readCertificate,
} from '../../../formats/x509/index.ts';

/** All names in a certificate, each once: the common name, and the alternative names. */
export function certificateNames(certificate: Uint8Array): readonly string[] {
  const { subject, extensions } = readCertificate(certificate);
  const altNames = extensions.get(extensionIds.altNames);
  const {
    dns = [],
    emails = [],
    ips = [],
    uris = [],
  } = altNames === undefined ? {} : readAltNames(altNames.value);
  return [...new Set([commonNameIn(subject), ...dns, ...emails, ...ips, ...uris])].filter(Boolean);
}
