import type { CommandTable } from '../command-table.ts';
import { days } from '../doctor/check.ts';
import { usageError } from '../errors/usage.ts';

export const doctorCommand: CommandTable = {
  doctor: {
    about: 'check whether a running cluster is set up as a careful team would want it',
    flags: {
      '--day <number>': {
        about: 'only what should be done by this day of production: 0, 1, 30 or 90',
        parse(text) {
          const day = days.find((one) => String(one) === text);
          if (day !== undefined) return day;
          throw usageError(`Cannot use --day: it is ${days.join(', ')}`);
        },
      },
      '--prometheus <url>': 'where Prometheus is, to see whether it has the alerts',
    },
    run: async (cli) => (await import('../doctor/doctor.ts')).doctor(cli),
  },
};
