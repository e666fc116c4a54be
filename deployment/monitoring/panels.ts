/** @file The kinds of panel that the dashboard has, in the types that Grafana makes of its own schema. */
import type * as Grafana from '@grafana/schema';
import type * as Stat from '@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen';
import type * as TimeSeries from '@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen';

/** As JSON has it: a member of an enumeration is its text. */
export type Json<T> = T extends string ? `${T}` : T extends object ? { readonly [K in keyof T]: Json<T[K]> } : T;

export type Panel = Json<Grafana.Panel>;
export type Query = readonly [expr: string, legend: string];

export const DATASOURCE: Grafana.DataSourceRef = { type: 'prometheus', uid: '${datasource}' };

/** Grafana's schema leaves what a query says to the data source; promtool reads `expr`. */
function targets(
  queries: readonly Query[],
  more: { readonly instant?: true } = {},
): readonly Record<string, unknown>[] {
  return queries.map(([expr, legendFormat], i) => {
    const query: Grafana.DataQuery = { refId: String.fromCharCode(65 + i), datasource: DATASOURCE };
    return { ...query, expr, legendFormat, ...more };
  });
}

interface Look {
  readonly description?: string;
  readonly unit?: string;
}

interface StatLook extends Look {
  /** `name`: the legend in place of the number. */
  readonly text?: 'name';
  /** The lowest first, whose value is null. */
  readonly steps?: readonly Grafana.Threshold[];
  /** In place of "No data", where that is nothing to worry about. */
  readonly without?: string;
}

/** What holds now. */
export function stat(title: string, query: Query, look: StatLook = {}): Panel {
  const { description = '', unit = 'none', text = 'auto', steps = [{ color: 'text', value: null }], without } = look;
  const options = {
    reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
    colorMode: 'value',
    graphMode: 'none',
    textMode: text,
    justifyMode: 'auto',
    orientation: 'auto',
    wideLayout: true,
    showPercentChange: false,
    percentChangeColorMode: 'standard',
  } satisfies Json<Stat.Options>;
  const defaults: Json<Grafana.FieldConfig> = {
    unit,
    thresholds: { mode: 'absolute', steps },
    ...(without === undefined ? {} : { noValue: without }),
  };
  const asked = targets([query], { instant: true });
  return {
    type: 'stat',
    title,
    description,
    datasource: DATASOURCE,
    targets: asked,
    options,
    fieldConfig: { defaults, overrides: [] },
  };
}

/** What held when. */
export function series(
  title: string,
  queries: readonly Query[],
  { description = '', unit = 'short' }: Look = {},
): Panel {
  const options = {
    legend: { displayMode: 'list', placement: 'bottom', showLegend: true, calcs: [] },
    tooltip: { mode: 'multi', sort: 'desc' },
  } satisfies Json<TimeSeries.Options>;
  const custom = {
    lineWidth: 1,
    fillOpacity: 8,
    showPoints: 'never',
    spanNulls: false,
  } satisfies Json<TimeSeries.FieldConfig>;
  return {
    type: 'timeseries',
    title,
    description,
    datasource: DATASOURCE,
    targets: targets(queries),
    options,
    fieldConfig: { defaults: { unit, min: 0, custom }, overrides: [] },
  };
}

/** A heading, or panels side by side in equal shares of the width. */
export type Line = string | { readonly height: number; readonly panels: readonly Panel[] };

const WIDTH = 24;

/** From the top down, and numbered. */
export function layOut(lines: readonly Line[]): readonly (Panel | Json<Grafana.RowPanel>)[] {
  const placed: (Panel | Json<Grafana.RowPanel>)[] = [];
  let y = 0;
  for (const line of lines) {
    if (typeof line === 'string') {
      const gridPos = { h: 1, w: WIDTH, x: 0, y: y++ };
      placed.push({
        id: placed.length + 1,
        type: 'row',
        title: line,
        collapsed: false,
        gridPos,
        panels: [],
      } satisfies Json<Grafana.RowPanel>);
      continue;
    }
    const w = Math.floor(WIDTH / line.panels.length);
    for (const [i, panel] of line.panels.entries())
      placed.push({ id: placed.length + 1, ...panel, gridPos: { h: line.height, w, x: i * w, y } });
    y += line.height;
  }
  return placed;
}
