import { awsFailure } from './aws-error.js';
import { type AwsLocation, clientSettings } from './client-settings.js';

/** Metrics by their names. */
export type Figures = Readonly<Record<string, number>>;

/** Where the metrics go that alarms watch. Methods throw QuorateError `QRT-AWS`. */
export interface FigureStore {
  /** @param dimensions say which environment the metrics belong to */
  put(namespace: string, dimensions: Readonly<Record<string, string>>, figures: Figures): Promise<void>;
}

/** CloudWatch. */
export async function openFigures(location: AwsLocation): Promise<FigureStore> {
  const { CloudWatchClient, PutMetricDataCommand } = await import('@aws-sdk/client-cloudwatch');
  const client = new CloudWatchClient(clientSettings(location));
  return {
    async put(Namespace, dimensions, figures) {
      const Dimensions = Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }));
      const MetricData = Object.entries(figures).map(([MetricName, Value]) => ({ MetricName, Value, Dimensions }));
      await client.send(new PutMetricDataCommand({ Namespace, MetricData })).catch((error) => {
        throw awsFailure(`publish metrics of ${Namespace}`, location.region, error);
      });
    },
  };
}
