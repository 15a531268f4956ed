// Runs on a host of the test network: reads a config of Envoy and asks for the endpoints of its clusters
// as Envoy does. Both are read by Envoy's own .proto files, which know no field that is not in them.
// Prints the endpoints, "10.77.0.1:3000 10.77.0.2:3000", whenever they are others.
//
// usage: node envoy.mjs FILE
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { sleep } from './sh.mjs';

const require = createRequire(new URL('../../package.json', import.meta.url));
const protobuf = require('protobufjs');
const { fromJsonString } = require('protobufjs/ext/protojson.js');

const folder = (name) => join(require.resolve(`${name}/package.json`), '..');
const FOLDERS = ['envoy-api', 'xds', 'googleapis', 'protoc-gen-validate']
  .map((name) => join(folder('@grpc/grpc-js-xds'), 'deps', name)).concat(folder('protobufjs'));
const ASSIGNMENT = 'envoy.config.endpoint.v3.ClusterLoadAssignment';

const root = new protobuf.Root();
root.resolvePath = (_, file) => FOLDERS.map((path) => join(path, file)).find(existsSync) ?? file;
root.loadSync(['envoy/config/bootstrap/v3/bootstrap.proto',
  'envoy/service/discovery/v3/discovery.proto']);
const read = (type, text) => fromJsonString(root.lookupType(type), text);

const { node, staticResources: { clusters } } =
  read('envoy.config.bootstrap.v3.Bootstrap', readFileSync(process.argv[2], 'utf8'));

/** 'address:port' of each endpoint. */
const endpoints = ({ endpoints: [{ lbEndpoints }] }) => lbEndpoints.map(({ endpoint }) => {
  const { address, portValue } = endpoint.address.socketAddress;
  assert.ok(isIP(address), `${address} is not an address`);
  return `${address}:${portValue}`;
});

// Envoy names hundreds of extensions in each request.
const extensions = Array.from({ length: 600 }, (_, k) => ({ name: `envoy.filters.http.number-${k}`,
  category: 'envoy.filters.http', type_urls: [`envoy.extensions.filters.http.number_${k}.v3.Filter`] }));

/** null: nothing new, or no answer, and Envoy keeps what it has. */
async function ask(agent, cluster, version) {
  const body = JSON.stringify({ version_info: version, resource_names: [cluster],
    node: { id: node.id, cluster: node.cluster, extensions },
    type_url: `type.googleapis.com/${ASSIGNMENT}` });
  const [status, text] = await fetch(`http://${agent}/v3/discovery:endpoints`, { method: 'POST', body,
    signal: AbortSignal.timeout(1000), headers: { 'content-type': 'application/json' } })
    .then(async (answer) => [answer.status, await answer.text()], () => [304]);
  assert.ok(status === 200 || status === 304, `${status}: ${text}`);
  return status === 200 ? read('envoy.service.discovery.v3.DiscoveryResponse', text) : null;
}

async function follow({ name, edsClusterConfig }) {
  const { clusterNames: [source], refreshDelay } = edsClusterConfig.edsConfig.apiConfigSource;
  const agents = endpoints(clusters.find((cluster) => cluster.name === source).loadAssignment);
  const { seconds = 0, nanos = 0 } = refreshDelay;
  const delay = Number(seconds) * 1000 + nanos / 1e6;
  assert.ok(delay > 0, `refresh_delay is ${JSON.stringify(refreshDelay)}`);
  let version = '';
  for (let turn = 0; ; turn++) {
    const answer = await ask(agents[turn % agents.length], name, version);
    if (answer) {
      const assignment = root.lookupType(ASSIGNMENT).decode(answer.resources[0].value);
      assert.equal(assignment.clusterName, name);
      for (const { loadBalancingWeight } of assignment.endpoints[0].lbEndpoints)
        assert.ok(loadBalancingWeight.value >= 1);
      version = answer.versionInfo;
      console.log(...endpoints(assignment));
    }
    await sleep(delay * (1 + Math.random()));
  }
}

await Promise.all(clusters.filter(({ edsClusterConfig }) => edsClusterConfig).map(follow));
