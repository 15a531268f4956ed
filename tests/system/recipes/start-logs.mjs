// What the agents of the tutorial's plain setup print in two faults, as commands and output for `Reader.type`.

/** After the stop of the BFF on bff-3. */
export const BFF_STOPPED = `
$ ssh bff-3 sudo journalctl -u glbpd -o cat
...
%GLBP-4-TRACK: web Grp 0 check http://10.0.0.3:3000/health (health) Up -> Down (connection refused)
%GLBP-6-WEIGHT: web Grp 0 weight 100 -> 0 of 100: this gateway is down
%GLBP-6-POOL: web Grp 0 table 1798590762417.bff-1.10, gateways in rotation: 2
%GLBP-4-GATEWAY: web Grp 0 gateway bff-3, slot 3: active -> down (reported by its agent)
`;

/** Starts that BFF again. */
export const BFF_STARTED = `
$ ssh bff-3 sudo systemctl start bff
$ ssh bff-3 sudo journalctl -u glbpd -o cat
...
%GLBP-6-GATEWAY: web Grp 0 gateway bff-3, slot 3: down -> active
`;

/** Stops the agent of bff-1, whose standby is bff-2. */
export const LEADER_STOPPED = `
$ ssh bff-1 sudo systemctl stop glbpd
$ ssh bff-2 sudo journalctl -u glbpd -o cat
...
%GLBP-6-MEMBER: web Grp 0 member bff-1 shut down
%GLBP-6-STATECHANGE: web Grp 0 state Standby -> Active (AVG bff-1 shut down) term 1798590777965
%GLBP-6-AVG: web Grp 0 AVG is bff-2, previous leader: bff-1
%GLBP-6-POOL: web Grp 0 table 1798590777965.bff-2.1, gateways in rotation: 3
%GLBP-6-GATEWAY: web Grp 0 gateway bff-1, slot 1: active -> suspect (its agent has shut down)
`;

/** Starts that agent again. */
export const LEADER_STARTED = `
$ ssh bff-1 sudo systemctl start glbpd
$ ssh bff-1 sudo glbpctl pool
...
  AVG is bff-2, ...
$ ssh bff-1 sudo glbpctl doctor
nothing is wrong
`;

/** The pool at an agent's public port. */
export const POOL_OVER_HTTP = `
$ curl -sS http://10.0.0.2:8080/pool | grep -o '"url":[^,]*,"weight":[0-9]*'
"url":"http://10.0.0.1:3000","weight":100
"url":"http://10.0.0.2:3000","weight":100
"url":"http://10.0.0.3:3000","weight":100
`;
