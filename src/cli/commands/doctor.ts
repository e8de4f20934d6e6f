import type { Day } from '../../api/doctor/index.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';

const days: readonly Day[] = [0, 1, 30, 90];

export const doctorCommand: CommandTable = {
  doctor: {
    about: 'check a running cluster for risks to security and availability',
    flags: {
      '--day <number>': {
        about: 'only the checks that are due by this day of production: 0, 1, 30 or 90',
        parse(text) {
          const day = days.find((candidate) => String(candidate) === text);
          if (day !== undefined) return day;
          throw usageError(`Invalid --day: use one of ${days.join(', ')}`);
        },
      },
      '--prometheus <url>': 'URL of Prometheus, to check that it has the alert rules',
    },
    run: async (cli) => (await import('../doctor/doctor.ts')).doctor(cli),
  },
};
