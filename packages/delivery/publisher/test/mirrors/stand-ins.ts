// Stand-ins for npm registries that cannot run here. Each trait follows the source that its comment names.
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { serve } from '../../../registry-client/test/servers.ts';
import { fileIn } from '../../src/build/tarball.ts';

interface Traits {
  readonly path: string;
  /** The only Authorization header that the registry accepts, or null for a registry that is open to all. */
  authorization: string | null;
  /** The status for a version that exists, or has existed. */
  readonly conflict: number;
  readonly scope?: string;
  readonly forwardsUnknownNames?: true;
  readonly listsOnlyShasum?: true;
  readonly listsLate?: true;
  readonly redirectsDownloads?: true;
  readonly cannotDeprecate?: true;
  readonly ownsLatest?: true;
}

const basic = (login: string) => `Basic ${btoa(login)}`;

export const TRAITS = {
  plain: { path: '', authorization: 'Bearer secret', conflict: 409 },
  // gitlabhq: npm_endpoints.rb, dependency_proxy_helpers.rb, npm/create_package_service.rb.
  GitLab: {
    path: '/api/v4/projects/7/packages/npm',
    authorization: 'Bearer secret',
    conflict: 403,
    forwardsUnknownNames: true,
    listsOnlyShasum: true,
    listsLate: true,
  },
  // The CodeArtifact user guide: packages-overview.md, npm-commands.md, tokens-authentication.md.
  CodeArtifact: { path: '/npm/pro', authorization: 'Bearer secret', conflict: 409, listsLate: true },
  // The Azure DevOps docs: artifacts-key-concepts.md, npm/npmrc.md.
  'Azure Artifacts': {
    path: '/acme/_packaging/pro/npm/registry',
    authorization: basic('acme:secret'),
    conflict: 403,
    listsOnlyShasum: true,
    redirectsDownloads: true,
  },
  // The GitHub docs: working-with-the-npm-registry.md, and discussion 63811 on `npm deprecate`.
  'GitHub Packages': {
    path: '',
    authorization: 'Bearer secret',
    conflict: 409,
    scope: 'acme-pro',
    redirectsDownloads: true,
    cannotDeprecate: true,
  },
  // nexus-public: NpmHostedFacetImpl.java, and pull request 83.
  Nexus: { path: '/repository/pro', authorization: basic('ci:two words'), conflict: 400, ownsLatest: true },
} satisfies Record<string, Traits>;

interface Version {
  version: string;
  deprecated?: string;
  dist: Record<string, unknown>;
}

interface Packument {
  name: string;
  versions: Record<string, Version>;
  'dist-tags': Record<string, string>;
  _attachments?: Record<string, { data: string }>;
}

type Answer = readonly [status: number, body: object, headers?: Record<string, string>];

const refusal = (status: number, error: string): Answer => [status, { error }];

/** An npm registry in this process. It stops with the test. */
export class StandIn {
  readonly traits: Traits;
  readonly packuments = new Map<string, Packument>();
  /** The tarball of every `name@version` that was ever uploaded. */
  readonly tarballs = new Map<string, Buffer>();
  /** The paths of the requests that have reached the public registry. */
  readonly forwarded: string[] = [];
  /** Counts the requests that change something. */
  writes = 0;
  /** May answer a request in place of the registry. */
  intercept: (method: string, path: string) => number | Promise<undefined> | undefined = () => undefined;
  #origin = '';
  #elsewhere = '';
  readonly #processing = new Set<string>();

  private constructor(traits: Traits) {
    this.traits = { ...traits };
  }

  static async start(traits: Traits = TRAITS.plain): Promise<StandIn> {
    const registry = new StandIn(traits);
    const server = await serve((request, response) => {
      void buffer(request).then(async (body) => {
        const { method = 'GET', url = '', headers } = request;
        const path = decodeURIComponent(url.slice(traits.path.length + 1));
        const status = await registry.intercept(method, path);
        const [code, answer, extra] =
          status === undefined ? registry.#answer(method, path, headers.authorization, body) : refusal(status, 'no');
        response.writeHead(code, extra).end(Buffer.isBuffer(answer) ? answer : JSON.stringify(answer));
      });
    });
    const elsewhere = await serve(({ url = '', headers }, response) => {
      const tarball = registry.tarballs.get(decodeURIComponent(url.slice('/blobs/'.length)));
      if (tarball === undefined) registry.forwarded.push(url);
      // A signed URL of a storage service fails if the request has another credential too.
      response.writeHead(tarball === undefined || headers.authorization !== undefined ? 400 : 200).end(tarball);
    });
    onTestFinished(async () => {
      await server[Symbol.asyncDispose]();
      await elsewhere[Symbol.asyncDispose]();
    });
    [registry.#origin, registry.#elsewhere] = [server.address, elsewhere.address];
    return registry;
  }

  /** The address for `mirror add` and for hosts. */
  get address(): string {
    const { path, scope } = this.traits;
    return `${this.#origin}${path}${scope === undefined ? '' : `/@${scope}`}`;
  }

  /** Returns the packument of `@hypersync/NAME`. */
  packument(name: string): Packument | undefined {
    const { scope } = this.traits;
    return this.packuments.get(scope === undefined ? `@hypersync/${name}` : `@${scope}/hypersync-${name}`);
  }

  /** Deletes or archives a version, whose number stays taken. */
  remove(name: string, version: string): void {
    delete this.packument(name)?.versions[version];
  }

  #answer(method: string, path: string, authorization: string | undefined, body: Buffer): Answer {
    const { traits } = this;
    const [, tarballOf] = /^(.+)\/-\/[^/]+\.tgz$/.exec(path) ?? [];
    if (method === 'GET' && traits.forwardsUnknownNames && !this.packuments.has(tarballOf ?? path))
      return [302, {}, { location: `${this.#elsewhere}/${path}` }];
    if (traits.authorization !== null && authorization !== traits.authorization) return refusal(401, 'unauthorized');
    if (method === 'GET') return tarballOf === undefined ? this.#read(path) : this.#download(tarballOf, path);
    this.writes++;
    const [, name, tag] = /^-\/package\/(.+)\/dist-tags\/(.+)$/.exec(path) ?? [];
    if (name !== undefined && tag !== undefined) return this.#tag(name, tag, method === 'DELETE' ? null : body);
    const sent = JSON.parse(body.toString()) as Packument;
    return sent._attachments === undefined ? this.#deprecate(sent) : this.#upload(sent);
  }

  #read(name: string): Answer {
    const packument = this.packuments.get(name);
    if (packument === undefined) return refusal(404, 'not found');
    const listed = Object.entries(packument.versions).filter(
      ([version]) => !this.#processing.delete(`${name}@${version}`),
    );
    return [200, { ...packument, versions: Object.fromEntries(listed) }];
  }

  #download(name: string, path: string): Answer {
    const id = `${name}@${path.slice(path.lastIndexOf('/') + 1, -'.tgz'.length)}`;
    if (this.traits.redirectsDownloads) return [302, {}, { location: `${this.#elsewhere}/blobs/${id}` }];
    return [200, this.tarballs.get(id) ?? {}];
  }

  #upload({ name, versions, 'dist-tags': tags, _attachments = {} }: Packument): Answer {
    const { traits } = this;
    const [manifest] = Object.values(versions);
    const { version } = manifest!;
    const id = `${name}@${version}`;
    const tarball = Buffer.from(_attachments[`${name}-${version}.tgz`]!.data, 'base64');
    if (traits.scope !== undefined && !name.startsWith(`@${traits.scope}/`)) return refusal(403, 'permission_denied');
    // gitlabhq: npm/check_manifest_coherence_service.rb.
    if (JSON.parse(fileIn(tarball, 'package.json').toString()).name !== name) return refusal(400, 'not coherent');
    if (this.tarballs.has(id)) return refusal(traits.conflict, 'the version exists');
    const dist = {
      tarball: `${this.#origin}${traits.path}/${name}/-/${version}.tgz`,
      shasum: createHash('sha1').update(tarball).digest('hex'),
      ...(!traits.listsOnlyShasum && { integrity: manifest!.dist['integrity'] }),
    };
    const packument = this.packuments.get(name) ?? { name, versions: {}, 'dist-tags': {} };
    packument.versions[version] = { ...manifest!, dist };
    Object.assign(packument['dist-tags'], tags);
    this.packuments.set(name, packument);
    this.tarballs.set(id, tarball);
    // One package shows the delay, because each costs the test a pause.
    if (traits.listsLate && name.endsWith('gossip')) this.#processing.add(id);
    return [201, {}];
  }

  #tag(name: string, tag: string, body: Buffer | null): Answer {
    const { versions, 'dist-tags': tags } = this.packuments.get(name)!;
    if (tag === 'latest' && this.traits.ownsLatest) return refusal(400, 'Unable to update latest tag');
    const version = body && (JSON.parse(body.toString()) as string);
    if (version === null) delete tags[tag];
    else if (version in versions && !this.#processing.has(`${name}@${version}`)) tags[tag] = version;
    else return refusal(404, 'Package Not Found');
    return [200, {}];
  }

  #deprecate({ name, versions }: Packument): Answer {
    if (this.traits.cannotDeprecate) return refusal(400, 'unmarshalling packument failed: version.ID cannot be empty');
    this.packuments.get(name)!.versions = versions;
    return [200, {}];
  }
}
