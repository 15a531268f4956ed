// More rows like those of table.mjs: the ways in which a site tells its BFF its name, and rewrites the BFF's redirects.
import { BFF, HOST, PROXY_PARAMS, siteWith, TLS } from './site-file.mjs';
import { adaptRedirect, copySharedHeaders, HOST_STEPS, restoreDefaultRedirect } from './steps.mjs';

const OTHER_HEADERS = /the BFF gets the same headers/;
const LOST_REDIRECT = /the page follows the redirect/;
const CHANGED_LOCATION = /Location: /;

const SCHEME_RULE = 'proxy_redirect http:// https://;';
const PATH_RULE = 'proxy_redirect https://$host/v2/ /api/;';
const NEW_PATH_RULE = 'proxy_redirect https://$glbpd_host/v2/ /api/;';
const INCLUDE = 'include glbpd-proxy.conf;';

const redirectsToItsPort = { ownOrigin: (_request, { address }) => `http://${address}:3000` };

/** A site that needs both steps for the Host line, and no other. */
const withHostSteps = (parts) => ({ file: siteWith(parts), routine: [], steps: HOST_STEPS, otherwise: OTHER_HEADERS });

const HOST_LINES = {
  'Host below proxy_pass': {
    ...withHostSteps({}),
    needs: { 'proxy_set_header Sec-Fetch-Site': OTHER_HEADERS, 'proxy_redirect https://$glbpd_redirect_host/': LOST_REDIRECT },
  },
  'Host above proxy_pass': withHostSteps({ api: `${HOST} ${BFF};`, headers: '' }),
  'Host in the server block': withHostSteps({ server: `${HOST} proxy_set_header X-Forwarded-For $remote_addr;`, headers: '' }),
  'Host $http_host': withHostSteps({ headers: 'proxy_set_header Host $http_host;' }),
  'Host $host:$server_port': {
    ...withHostSteps({ headers: 'proxy_set_header Host $host:$server_port;' }),
    needs: { 'proxy_redirect https://$glbpd_redirect_host:': LOST_REDIRECT },
  },
  'X-Forwarded-Host without Host': withHostSteps({ headers: 'proxy_set_header X-Forwarded-Host $host;' }),
  'Host in the http block, beside another site': {
    file: siteWith({
      http: `${PROXY_PARAMS} server { listen 443 ssl http2; server_name other.shop.test; ${TLS} location / { ${BFF}; } }`,
      server: '# no headers',
      headers: '',
    }),
    routine: [],
    steps: [copySharedHeaders(PROXY_PARAMS, '# no headers')],
    otherwise: OTHER_HEADERS,
  },
  'Host in proxy_params': {
    file: siteWith({ headers: 'include /srv/shop/proxy_params;' }),
    routine: [],
    steps: [copySharedHeaders(PROXY_PARAMS, 'include /srv/shop/proxy_params;')],
    otherwise: OTHER_HEADERS,
  },
  'a named upstream': { file: siteWith({ http: 'upstream bff { server 127.0.0.1:3000; }', api: 'proxy_pass http://bff;' }) },
  'a variable upstream': { file: siteWith({ api: 'set $bff http://127.0.0.1:3000; proxy_pass $bff;' }) },
  'a location with captures': {
    file: siteWith({
      server: `location ~ ^(/api)/(\\w+)$ {
        ${BFF}/api/$2; ${HOST} proxy_set_header X-Forwarded-Prefix $1;
      }`,
    }),
  },
};

const REDIRECTS = {
  'proxy_redirect off': {
    file: siteWith({ api: `${BFF}; proxy_redirect off;` }),
    steps: [adaptRedirect('proxy_redirect off;', '')],
    otherwise: /"proxy_redirect" directive is duplicate/,
  },
  'proxy_redirect off, under a Host line in the server block': {
    file: siteWith({ server: HOST, headers: 'proxy_redirect off;' }),
    steps: [adaptRedirect('proxy_redirect off;', '')],
    otherwise: LOST_REDIRECT,
  },
  'a proxy_redirect that changes the scheme': {
    file: siteWith({ api: `${BFF}; ${SCHEME_RULE}` }),
    bff: { ownOrigin: ({ headers }) => `http://${headers.host}` },
    steps: [adaptRedirect(/(proxy_redirect .*?;)(.*glbpd-proxy.conf;)/s, '$2 $1')],
    otherwise: LOST_REDIRECT,
    needs: { 'proxy_redirect http://$glbpd_redirect_host/': LOST_REDIRECT },
  },
  'a proxy_redirect that changes the path': {
    file: siteWith({ api: `${BFF}/v2/; ${PATH_RULE}` }),
    steps: [adaptRedirect(PATH_RULE, NEW_PATH_RULE)],
    otherwise: LOST_REDIRECT,
  },
  'a proxy_redirect in an outer block': {
    file: siteWith({ server: PATH_RULE, api: `${BFF}/v2/;` }),
    steps: [adaptRedirect(INCLUDE, `${NEW_PATH_RULE} ${INCLUDE}`)],
    otherwise: CHANGED_LOCATION,
  },
  'a proxy_redirect for another path, under a Host line in the server block': {
    file: siteWith({ server: HOST, headers: 'proxy_redirect /old/ /new/;' }),
    steps: [adaptRedirect('/new/;', `$& proxy_set_header Host $glbpd_host; ${INCLUDE}`)],
    otherwise: LOST_REDIRECT,
  },
  "a redirect to the site's origin without a slash": {
    file: siteWith({}),
    bff: { landing: '' },
    needs: { 'proxy_redirect $glbpd_bare_site': LOST_REDIRECT },
  },
  "a redirect to the site's origin with its port and a query, but without a slash": {
    file: siteWith({ headers: 'proxy_set_header Host $host:$server_port;' }),
    bff: { landing: '?from=logout' },
  },
  'a BFF that redirects to its own port': {
    file: siteWith({}),
    bff: redirectsToItsPort,
    needs: { 'proxy_redirect http://$proxy_host/': CHANGED_LOCATION },
  },
  'a BFF that redirects to its own port, behind a proxy_pass with a path': {
    file: siteWith({ api: `${BFF}/v2/;` }),
    bff: redirectsToItsPort,
    steps: [restoreDefaultRedirect],
    otherwise: CHANGED_LOCATION,
  },
};

export const NAMES = { ...HOST_LINES, ...REDIRECTS };
