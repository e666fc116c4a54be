import { quote } from '../../hosts/harness/host.ts';
import { startDockerd } from './dockerd.ts';
import { IMAGE } from './image.ts';
import { Platform } from './platform.ts';

/** A private Docker engine with Compose. */
export class Engine extends Platform {
  static start(): Promise<Engine> {
    return new Engine().open();
  }

  /** Returns the folder of a volume, such as `hypersync_n1`. The path is valid inside and outside the sandbox. */
  async volumeFolder(volume: string): Promise<string> {
    const inside = await this.run(`docker volume inspect --format '{{.Mountpoint}}' ${quote(volume)}`);
    return this.folder + inside.slice('/var'.length);
  }

  override async tagImage(name: string): Promise<void> {
    await this.run(`docker tag ${IMAGE} ${quote(name)}`);
  }

  override async diagnostics(): Promise<string> {
    const { stdout } = await this.attempt(`
      set +e; exec 2>&1
      docker ps --all
      for name in $(docker ps --all --format '{{.Names}}'); do
        echo "==> $name <=="
        docker logs --tail 25 "$name"
      done`);
    return `${stdout}==> dockerd <==\n${this.serverLog('dockerd', 5)}`;
  }

  protected override async boot(images: string): Promise<void> {
    await startDockerd(this);
    await this.run(`docker load --input ${quote(images)}`);
  }
}
