// What the server says of itself, in the attributes of <html>. Texts are also read where there is no page.

const said: DOMStringMap = typeof document === 'undefined' ? {} : document.documentElement.dataset;

/** Only operators create accounts and choose plans: no page leads to a sign-up, or offers a plan. */
export const noSignUps = 'noSignUps' in said;

/** The server is `cloudlicenses dev`. */
export const isDemo = 'demo' in said;
