import { useEffect } from 'react';

import { Loading } from '../../parts/Loading';
import { hostURL } from '../../site';
import { invitationOf } from '../signup/pending';

/**
 * A welcome mail's link passes through here, since only this host can read which invitation the
 * sign-up began with. The fragment has the tenant, and the token that sets the password.
 */
export default function SignedUp() {
  useEffect(() => {
    const given = new URLSearchParams(window.location.hash.slice(1));
    const tenant = given.get('tenant') ?? '';
    const back = new URLSearchParams({ token: given.get('token') ?? '', invitation: invitationOf.read(tenant) });
    window.location.replace(/^[a-z0-9-]+$/.test(tenant) ? hostURL(tenant, `/welcome?${back.toString()}`) : '/');
    invitationOf.keep(tenant, null);
  }, []);
  return <Loading height="100vh" />;
}
