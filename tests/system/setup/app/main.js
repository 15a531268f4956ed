// The test writes client.js, from docs/nginx-cors.md.
import { createGlbpPlugin } from 'glbp-client/vue';
import { createApp } from 'vue';
import App from './App.vue';
import { glbp } from './client.js';

window.glbp = glbp;
createApp(App).use(createGlbpPlugin(glbp)).mount('#app');
