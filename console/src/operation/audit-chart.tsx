import { BarChart } from '../components/bar-chart.tsx';
import { exactly, lengthOf } from '../components/when.tsx';
import type { Found } from './audit-search.ts';
import { countByPeriod } from './periods.ts';

/** Fewer records show no trend, and the table has them all on one screen. */
const RECORDS_MIN = 10;

/** The records of a search over time. It spans only the loaded ones, so unknown times never look quiet. */
export function AuditChart({ found }: { readonly found: Found }) {
  const { records, mayHaveMore } = found;
  if (records.length < RECORDS_MIN) return null;
  const { lengthMs, periods } = countByPeriod(records);
  // Neither do one or two bars.
  if (periods.length < 3) return null;
  const count = records.length.toLocaleString('en');
  return (
    <BarChart
      caption={`${mayHaveMore ? `The newest ${count}` : count} records, ${lengthOf(lengthMs)} per bar`}
      bars={periods.map(({ startMs, ...counts }) => ({ label: exactly(startMs), ...counts }))}
    />
  );
}
