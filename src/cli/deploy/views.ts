import { type ApplyView, DOING } from '../../terraform/apply.js';
import { LiveList } from '../render/live-list.js';

/** A live list on a terminal: one entry per resource, with the provider's progress messages below their resource. */
export class ListView implements ApplyView {
  private readonly list = new LiveList();
  private readonly running: string[] = [];

  started(address: string, action: string): void {
    this.running.push(address);
    this.list.start(address, `${DOING[action] ?? action} ${address}`);
  }

  finished(address: string, _action: string, seconds: number): void {
    this.end(address);
    this.list.finish(address, seconds < 1 ? '' : ` (${seconds} s)`);
  }

  failed(address: string, action: string): void {
    this.end(address);
    this.list.fail(address, `${DOING[action] ?? action} ${address}`);
  }

  progress(line: string, resource: string): void {
    const about = this.running.find((address) => address.split('.').includes(resource));
    const shown = about ?? this.running.at(-1);
    if (shown !== undefined) this.list.detail(shown, line);
  }

  async close(): Promise<void> {
    await this.list.close('did not end');
  }

  private end(address: string): void {
    const place = this.running.indexOf(address);
    if (place >= 0) this.running.splice(place, 1);
  }
}
