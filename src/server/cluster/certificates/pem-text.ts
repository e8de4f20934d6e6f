import { pemBlocks, toPem } from '../../../formats/x509/index.ts';

/** Encodes a PEM block. It ends with a line break, so that PEM texts can be concatenated. */
export function pemText(der: Uint8Array, label: string): string {
  return `${toPem(der, label)}\n`;
}

/** The first block with this label. @throws RangeError if there is none. */
export function derOfPem(pem: string, label: string): Uint8Array {
  const block = pemBlocks(pem).find((pemBlock) => pemBlock.label === label);
  if (block === undefined) throw new RangeError(`There is no ${label} in PEM`);
  return block.der;
}
