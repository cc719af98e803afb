/** Metrics by their names. */
export type Figures = Readonly<Record<string, number>>;

/** Where the metrics go that alarms watch. Methods throw QuorateError `QRT-AWS`. */
export interface FigureStore {
  /** @param dimensions say which environment the metrics belong to */
  put(namespace: string, dimensions: Readonly<Record<string, string>>, figures: Figures): Promise<void>;
}
