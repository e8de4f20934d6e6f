/** Names reach a certificate by other ways than their own fields. These functions present them to rules about parameters. */
import { isIP } from 'node:net';
import type { ReadRequest } from '../../../formats/x509/index.ts';
import { asciiHost, type Payload } from '../../../lib/index.ts';
import { leafFields } from './messages.ts';

const { commonName, altNames, ipSans, uriSans, otherSans, serialNumber, userIds } = leafFields;

/** The fields that a signing request stands for. */
export const csrFields = {
  commonName,
  altNames,
  ipSans,
  uriSans,
  otherSans,
  serialNumber,
  userIds,
};

/** The addresses among host names, which a certificate has as `ip_sans`. */
export function addressesAmong(...names: readonly string[]): Payload {
  return { ipSans: names.filter((name) => isIP(name) !== 0) };
}

/** The alternative names of a signing request. As in `alt_names`, the common name is not among them. */
export function altNamesIn({ altNames: names }: ReadRequest, common: readonly string[]): Payload {
  const isOther = (name: string) =>
    !common.some((one) => (asciiHost(one) || one) === (asciiHost(name) || name));
  return {
    altNames: [...names.dns, ...names.emails].filter(isOther),
    ipSans: [...names.ips, ...names.dns.filter((name) => isIP(name) !== 0)],
    uriSans: names.uris,
    otherSans: names.others.map(({ id, value }) => `${id};UTF8:${value}`),
  };
}

/** All names of a signing request that is taken as it is. */
export function namesIn(request: ReadRequest): readonly Payload[] {
  const { commonName: common = [], serialNumber: serials = [], userId } = request.subjectParts;
  return [
    ...common.map((name) => ({ commonName: name })),
    ...serials.map((serial) => ({ serialNumber: serial })),
    { userIds: userId },
    addressesAmong(...common),
    altNamesIn(request, common),
  ];
}
