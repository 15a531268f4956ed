// Directives for the `http` block of an nginx that a test starts. An unpacked nginx has no /var/lib/nginx.
export const nginxTempPaths = (dir) => ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  .map((kind) => `${kind}_temp_path ${dir}/${kind}_temp;`).join('\n');
