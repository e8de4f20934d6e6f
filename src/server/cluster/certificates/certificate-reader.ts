import { readCertificate } from './read-certificate.ts';
import { readRevocations } from './read-revocations.ts';
import { readStatus, statusQuestion } from './read-status.ts';

/** Reads the certificates that clients present, and what their authorities say about them. */
export const certificateReader = {
  certificate: async (der: Uint8Array) => readCertificate(der),
  revocations: async (text: string) => readRevocations(text),
  statusQuestion: async (...args: Parameters<typeof statusQuestion>) => statusQuestion(...args),
  status: async (...args: Parameters<typeof readStatus>) => readStatus(...args),
};
