import { SingleRecord } from './single-record.ts';

/** Only release 0.4.0 reads this record, and reports Vault 1.17 without it. */
export const reportedVersion = new SingleRecord<{ readonly version: string }>('vault-version');
