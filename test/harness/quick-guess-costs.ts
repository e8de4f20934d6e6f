import { guessCosts } from '../../src/lib/credentials/guess-costs.ts';

// A login takes a tenth of a second by design. Hundreds of tests log in, and few are about that.
guessCosts.password = 4;
// Long tests compute PINs' tags for the processes that they start (`wrongPinFor`), so they need the real cost.
if (process.env['STRONGROOM_TEST_SHARES_PROCESS'] !== undefined) guessCosts.pin = 4;
