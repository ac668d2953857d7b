/** Starts Debian's Chromium, Firefox and WebKitGTK behind a proxy that leads to one replica. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { delimiter, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { headlessShell, launchOptionsFor } from './chromium.ts';
import { overHttp, overMarionette, Session, type Transport, until } from './webdriver.ts';

export const HOST = 'chat.test';

/** Returns the programs that this machine lacks. */
export function missingPrograms(): string[] {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const programs = ['chromedriver', 'firefox-esr', 'WebKitWebDriver', 'Xvfb', 'pulseaudio'];
  return programs.filter((program) => !folders.some((folder) => existsSync(join(folder, program))));
}

/** The browsers' only way to the network. It refuses every host that is not in `ports`. */
export class Tunnel {
  /** The loopback port of each `HOST:443`. */
  readonly ports = new Map<string, number>();
  #isCut = false;
  readonly #sockets = new Set<Duplex>();
  readonly #server = createServer((_, response) => response.writeHead(403).end());

  static async start(httpsPort: number): Promise<Tunnel> {
    const tunnel = new Tunnel();
    tunnel.ports.set(`${HOST}:443`, httpsPort);
    tunnel.#server.on('connect', ({ url }, socket) => tunnel.#connect(socket, tunnel.ports.get(url ?? '') ?? null));
    await once(tunnel.#server.listen(0, '127.0.0.1'), 'listening');
    return tunnel;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  #connect(browser: Duplex, port: number | null): void {
    browser.on('error', () => browser.destroy());
    if (port === null || this.#isCut) {
      browser.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
      return;
    }
    const replica = connect({ port, host: '127.0.0.1', noDelay: true }).on('error', () => browser.destroy());
    this.#sockets.add(browser);
    browser.on('close', () => (this.#sockets.delete(browser), replica.destroy()));
    browser.write('HTTP/1.1 200 OK\r\n\r\n');
    browser.pipe(replica).pipe(browser);
  }

  /** Breaks all connections, and refuses new ones until `restore` is called. */
  cut(): void {
    this.#isCut = true;
    this.#sockets.forEach((socket) => socket.destroy());
  }

  restore(): void {
    this.#isCut = false;
  }

  stop(): void {
    this.cut();
    this.#server.close().closeAllConnections();
  }
}

const CAPABILITIES = { acceptInsecureCerts: true, timeouts: { script: 120_000 } };

const FIREFOX_PREFERENCES = {
  // Nothing may pass by the proxy.
  'network.proxy.failover_direct': false,
  'network.proxy.allow_bypass': false,
  'network.proxy.allow_hijacking_localhost': true,
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'dom.push.connection.enabled': false,
  'media.navigator.streams.fake': true,
  'media.navigator.permission.disabled': true,
  // These save CPU time.
  'ui.prefersReducedMotion': 1,
  'ui.caretBlinkTime': 0,
  'layout.frame_rate': 10,
  'dom.ipc.processPrelaunch.enabled': false,
  'browser.newtabpage.enabled': false,
  'browser.newtab.preload': false,
};

type Engine = 'Chromium' | 'Firefox' | 'WebKit';

export class Engines {
  readonly #home: string;
  readonly #proxyPort: number;
  readonly #processes: ChildProcess[] = [];

  /** The browsers keep all their files in `home`. */
  constructor(home: string, proxyPort: number) {
    this.#home = home;
    this.#proxyPort = proxyPort;
  }

  /** Starts the named browsers, whose drivers listen on `port` and the next ports. */
  async start(port: number, names: readonly Engine[] = ['Chromium', 'Firefox', 'WebKit']): Promise<Session[]> {
    await mkdir(join(this.#home, 'firefox'), { recursive: true });
    await this.#speakers();
    const starters = { Chromium: this.#chromium, Firefox: this.#firefox, WebKit: this.#webKit };
    return Promise.all(names.map(async (name, at) => new Session(name, await starters[name].call(this, port + at))));
  }

  async stop(): Promise<void> {
    for (const child of this.#processes.reverse()) {
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
        // A frozen browser ignores other signals, but Xvfb must remove its lock file.
        process.kill(-child.pid, child.spawnfile === 'Xvfb' ? 'SIGTERM' : 'SIGKILL');
        await once(child, 'exit');
      }
    }
  }

  /** Each program gets its own process group, so that `stop` also ends its children. */
  #spawn(program: string, args: string[], variables: Record<string, string> = {}) {
    // Without this bus address, GTK would start a session bus that outlives the test.
    const env = { PATH: process.env['PATH'], HOME: this.#home, TMPDIR: this.#home, DBUS_SESSION_BUS_ADDRESS: 'disabled:' };
    const all = { ...env, PULSE_SERVER: `unix:${this.#soundSocket}`, ...variables };
    const child = spawn(program, args, { env: all, detached: true, stdio: ['ignore', 'pipe', 'ignore'] });
    this.#processes.push(child);
    return child.stdout.resume();
  }

  get #proxy(): string {
    return `http://127.0.0.1:${this.#proxyPort}`;
  }

  get #soundSocket(): string {
    return join(this.#home, 'sound');
  }

  /** Starts a sound server that discards everything. Firefox plays no audio without one. */
  async #speakers(): Promise<void> {
    const modules = ['module-null-sink norewinds=1', `module-native-protocol-unix auth-anonymous=1 socket=${this.#soundSocket}`];
    const options = ['-n', '--exit-idle-time=-1', '--use-pid-file=no', '--disable-shm', '--realtime=no', '--high-priority=no'];
    this.#spawn('pulseaudio', [...options, ...modules.map((module) => `--load=${module}`)]);
    await until('PulseAudio', async () => existsSync(this.#soundSocket));
  }

  #chromium(port: number): Promise<Transport> {
    this.#spawn('chromedriver', [`--port=${port}`]);
    const args = [
      ...(launchOptionsFor(headlessShell).args ?? []),
      ...['--headless', '--remote-debugging-pipe', '--window-size=1100,800', '--force-prefers-reduced-motion'],
      ...['--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream', '--ignore-certificate-errors'],
      `--proxy-server=${this.#proxy}`,
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ];
    return overHttp(port, { ...CAPABILITIES, 'goog:chromeOptions': { binary: headlessShell, args } });
  }

  async #firefox(port: number): Promise<Transport> {
    const proxy = ['http', 'ssl'].flatMap((kind) => [
      [`network.proxy.${kind}`, '127.0.0.1'],
      [`network.proxy.${kind}_port`, this.#proxyPort],
    ]);
    const preferences = [...Object.entries(FIREFOX_PREFERENCES), ...proxy, ['network.proxy.type', 1], ['marionette.port', port]];
    const profile = join(this.#home, 'firefox');
    const lines = preferences.map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
    await writeFile(join(profile, 'user.js'), lines.join(''));
    this.#spawn('firefox-esr', ['--headless', '--marionette', '--no-remote', '--profile', profile]);
    return overMarionette(port, CAPABILITIES);
  }

  /** WebKitGTK has no headless mode. Its automated windows are always private windows. */
  async #webKit(port: number): Promise<Transport> {
    const screen = this.#spawn('Xvfb', ['-displayfd', '1', '-screen', '0', '1280x900x24', '-nolisten', 'tcp']);
    const [display] = await once(screen, 'data');
    const settings = join(this.#home, '.config/gtk-3.0');
    await mkdir(settings, { recursive: true });
    await writeFile(join(settings, 'settings.ini'), '[Settings]\ngtk-enable-animations=false\ngtk-cursor-blink=false\n');
    // Compositing must stay on. Without it, WebKit can deadlock when it pauses a video to buffer.
    // Painting needs no emulated GPU, however.
    const variables = { DISPLAY: `:${Number(display)}`, NO_AT_BRIDGE: '1', WEBKIT_SKIA_ENABLE_CPU_RENDERING: '1' };
    this.#spawn('WebKitWebDriver', [`--port=${port}`], variables);
    const args = ['--automation', `--proxy=${this.#proxy}`, '--geometry=920x640', '--enable-mock-capture-devices=true'];
    return overHttp(port, { ...CAPABILITIES, 'webkitgtk:browserOptions': { binary: miniBrowser(), args } });
  }
}

function miniBrowser(): string | undefined {
  const paths = readdirSync('/usr/lib').map((system) => `/usr/lib/${system}/webkit2gtk-4.1/MiniBrowser`);
  return paths.find(existsSync);
}
