// Looks whether the parts of deploy/install/kubernetes.yml fit together, and prints a shell script that
// turns a host into such a pod: its volumes, then the command of the agent. The script wants KEY.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const yaml = createRequire(import.meta.url)('/usr/share/nodejs/js-yaml');
const text = readFileSync('deploy/install/kubernetes.yml', 'utf8');
const [configMap, service, { spec: set }] = yaml.loadAll(text);
const { metadata: { labels }, spec: pod } = set.template;
const [gateway, agent] = pod.containers;
const config = JSON.parse(configMap.data['gateway.json']);
const [group] = config.groups;

for (const selector of [service.spec.selector, set.selector.matchLabels])
  for (const [label, value] of Object.entries(selector)) assert.equal(labels[label], value, label);

assert.deepEqual(config.transport.peers, [service.metadata.name]);
const ports = ({ ports: list }) => list.map(({ containerPort }) => containerPort);
assert.deepEqual(ports(agent), [8080, service.spec.ports[0].port]);
assert.deepEqual(ports(gateway), [Number(new URL(group.checks[0].url).port)]);
for (const { name, ports: own, readinessProbe, livenessProbe } of pod.containers)
  for (const probe of [readinessProbe, livenessProbe].filter(Boolean))
    assert.ok(own.some((port) => port.name === probe.httpGet.port), `the ports of ${name}`);

const [drain_s, sleep_s] = [agent, gateway].map(({ lifecycle }) =>
  Number(/\d+$/.exec(lifecycle.preStop.exec.command.at(-1))));
assert.ok(drain_s < pod.terminationGracePeriodSeconds && sleep_s < pod.terminationGracePeriodSeconds);

const script = [];
const secret = /create secret generic (\S+) --from-literal=(\w+)=/.exec(text);
for (const { name, mountPath } of agent.volumeMounts) {
  const volume = pod.volumes.find((other) => other.name === name);
  assert.ok(volume, `volume ${name}`);
  script.push(`mkdir -p ${mountPath}`);
  if (volume.secret) {
    assert.equal(volume.secret.secretName, secret[1]);
    script.push(`echo "$KEY" >${mountPath}/${secret[2]}`);
  } else {
    assert.equal(volume.configMap.name, configMap.metadata.name);
    for (const [file, data] of Object.entries(configMap.data))
      script.push(`cat >${mountPath}/${file} <<'END'\n${data}END`);
  }
}
const [shell, option, command] = agent.command;
script.push(`export ${agent.env[0].name}=$(hostname)`,
  `exec setpriv --reuid glbpd --regid glbpd --clear-groups ${shell} ${option} '${command}'`);
console.log(script.join('\n'));
