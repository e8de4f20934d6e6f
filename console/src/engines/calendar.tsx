import { DAY_MS } from '../../../src/lib/time/duration.ts';
import { Icon } from '../components/icon.tsx';

const WEEKDAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];
const monthName = new Intl.DateTimeFormat('en-GB', { month: 'long', year: 'numeric' });

export interface CalendarEntry {
  readonly ms: number;
  readonly name: string;
}

/** The start of the month of a time, or of one of the months after it. */
export function monthOf(ms: number, later = 0): number {
  const date = new Date(ms);
  return new Date(date.getFullYear(), date.getMonth() + later).getTime();
}

/** A month view with entries for each day. Days are identified by their start time. */
export function Calendar(props: {
  readonly title: string;
  readonly month: number;
  readonly onMonth: (month: number) => void;
  readonly day: number | undefined;
  readonly onDay: (day: number | undefined) => void;
  readonly entries: readonly CalendarEntry[];
}) {
  const { title, month, onMonth, day, onDay, entries } = props;
  const today = new Date().setHours(0, 0, 0, 0);
  return (
    <div class="calendar">
      <header class="section-head">
        <h2>{title}</h2>
        <span class="month">
          <button
            type="button"
            class="icon-only earlier"
            aria-label="Previous month"
            disabled={month <= monthOf(Date.now())}
            onClick={() => onMonth(monthOf(month, -1))}
          >
            <Icon name="down" />
          </button>
          <span aria-live="polite">{monthName.format(month)}</span>
          <button
            type="button"
            class="icon-only later"
            aria-label="Next month"
            onClick={() => onMonth(monthOf(month, 1))}
          >
            <Icon name="down" />
          </button>
        </span>
      </header>
      <ol aria-label={monthName.format(month)}>
        {WEEKDAYS.map((name) => (
          <li key={name} class="weekday" aria-hidden="true">
            {name}
          </li>
        ))}
        {daysOf(month).map((one, at) => {
          if (one === undefined) return <li key={`other ${at}`} class="other" aria-hidden="true" />;
          const found = entries.filter(({ ms }) => new Date(ms).setHours(0, 0, 0, 0) === one);
          const number = new Date(one).getDate();
          return (
            <li key={one} class={one === today ? 'today' : ''}>
              {found.length === 0 ? (
                <span class="number">{number}</span>
              ) : (
                <button
                  type="button"
                  aria-pressed={one === day}
                  onClick={() => onDay(one === day ? undefined : one)}
                >
                  <span class="number">{number}</span>
                  <span class="entry">{found[0]?.name}</span>
                  {found.length > 1 && <span class="entry rest">{found.length - 1} more</span>}
                  <span class="count">
                    {found.length}
                    <span class="unseen"> expiring</span>
                  </span>
                </button>
              )}
            </li>
          );
        })}
      </ol>
    </div>
  );
}

/** The days of a month. Undefined ones fill its first and last week. */
function daysOf(month: number): readonly (number | undefined)[] {
  const first = (new Date(month).getDay() + 6) % 7;
  // With a change to summer time, the last day begins an hour early, so this rounds.
  const count = Math.round((monthOf(month, 1) - month) / DAY_MS);
  const days = Array.from({ length: count }, (_, day) => new Date(month).setDate(day + 1));
  const others = (length: number) => Array.from({ length }, () => undefined);
  return [...others(first), ...days, ...others((42 - first - count) % 7)];
}
