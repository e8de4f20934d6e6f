export interface Bar {
  /** The period that the bar stands for. */
  readonly label: string;
  readonly count: number;
  /** The part of the count that is drawn as a problem. */
  readonly failed?: number;
}

/** Counts over time. Screen readers get them as text. */
export function BarChart(props: { readonly caption: string; readonly bars: readonly Bar[] }) {
  const { caption, bars } = props;
  const highest = Math.max(1, ...bars.map(({ count }) => count));
  const textOf = ({ label, count, failed = 0 }: Bar) =>
    `${label}: ${count}${failed === 0 ? '' : `, of which ${failed} failed`}`;
  const heightOf = (count: number) => ({ height: `${(100 * count) / highest}%` });
  const counted = bars.filter(({ count }) => count > 0);
  return (
    <figure class="bar-chart">
      <figcaption>
        {caption}
        {bars.some(({ failed = 0 }) => failed > 0) && <span class="legend">Denied or failed</span>}
      </figcaption>
      <span class="scale" aria-hidden="true">
        <span>{highest.toLocaleString('en')}</span>
        <span>0</span>
      </span>
      <div class="bars" role="img" aria-label={counted.map(textOf).join('; ') || 'None'}>
        {bars.map((bar, at) => {
          const { count, failed = 0 } = bar;
          return (
            <span key={at} title={textOf(bar)}>
              {failed > 0 && <span class="failed" style={heightOf(failed)} />}
              {count > failed && <span style={heightOf(count - failed)} />}
            </span>
          );
        })}
      </div>
      <span class="axis" aria-hidden="true">
        <span>{bars[0]?.label}</span>
        <span>{bars.at(-1)?.label}</span>
      </span>
    </figure>
  );
}
