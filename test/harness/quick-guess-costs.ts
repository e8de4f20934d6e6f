import { guessCosts } from '../../src/lib/guess-costs.ts';

// A login takes a tenth of a second by design. Hundreds of tests log in, and few are about that.
Object.assign(guessCosts, { password: 4, pin: 4 });
