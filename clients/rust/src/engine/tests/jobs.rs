//! What counts of a job's replies: lease-1 of cad, with lease-2 of eight hpc.

use super::verified::verifying;
use super::*;
use crate::JobItem;
use crate::tests::tokens::{AGENT, SERVER, agent_token, public_key, token};

fn job() -> Checkout {
    Checkout::new("alice").with(JobItem::new("hpc").count(8).version("2"))
}

fn changed(mut object: Value, changes: Value) -> Value {
    object.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    object
}

/// Returns the job's claims, with some of the further lease's changed.
fn claims(changes: Value) -> Value {
    let sold = json!({ "edition": "basic" });
    let hpc = json!({ "jti": "lease-2", "vnd": "vector", "prd": "hpc", "cnt": 8, "ver": "2", "atr": sold });
    json!({ "brw": false, "exp": 4e9, "atr": sold, "with": [changed(hpc, changes)] })
}

/// Answers the next request with a token of these claims. The reply has other attributes.
fn answer(rig: &mut Rig, name: &str, claims: Value) {
    let trip = rig.next(name);
    let key = trip.request.idempotency_key.clone().unwrap_or_default();
    let claims = changed(claims, json!({ "nonce": body(&trip)["nonce"], "idk": key }));
    let stolen = json!({ "edition": "pro" });
    let hpc =
        json!({ "lease_id": "lease-2", "product_id": "hpc", "count": 8, "attributes": stolen });
    let members = json!({ "token": token(SERVER, claims), "attributes": stolen, "with": [hpc] });
    rig.land(&trip, 200, changed(grant("lease-1"), members));
}

fn holding() -> (Rig, Arc<View>) {
    let mut rig = verifying();
    let mut lease = rig.check_out(0, job());
    answer(&mut rig, "checkout", claims(json!({})));
    (rig, ready(&mut lease).unwrap())
}

fn editions(view: &View) -> Value {
    let grant = view.grant();
    json!([grant.attributes.get("edition"), grant.with[0].attributes.get("edition")])
}

#[test]
fn a_grant_has_exactly_the_products_that_were_sent() {
    let alone = Checkout::new("alice");
    for (request, changes) in [
        (alone.clone(), json!({})),
        (alone.with(JobItem::new("hpc").count(9).version("2")), json!({})),
        (job().with("fem"), json!({})),
        (job(), json!({ "ver": "1" })),
        (job(), json!({ "vnd": "rival" })),
        (job(), json!({ "jti": "lease-3" })),
    ] {
        let (mut rig, what) = (verifying(), format!("{request:?} {changes}"));
        let mut lease = rig.check_out(0, request);
        answer(&mut rig, "checkout", claims(changes));
        rig.answer("return", 200, receipt());
        assert!(matches!(ready(&mut lease), Err(Error::Token(_))), "{what}");
    }
}

#[test]
fn attributes_are_those_of_the_latest_token_for_the_whole_job() {
    let (mut rig, view) = holding();
    for other in [
        changed(claims(json!({})), json!({ "with": [] })),
        claims(json!({ "jti": "lease-3" })),
        claims(json!({ "prd": "fem" })),
        claims(json!({ "cnt": 1 })),
    ] {
        answer(&mut rig, "heartbeat", changed(other, json!({ "atr": {} })));
        assert_eq!(editions(&view), json!(["basic", "basic"]));
    }
    let amended = changed(claims(json!({ "atr": { "edition": "plus" } })), json!({ "atr": {} }));
    answer(&mut rig, "heartbeat", amended);
    assert_eq!(editions(&view), json!([null, "plus"]));
}

#[test]
fn the_id_of_a_further_lease_returns_the_job() {
    let (mut rig, view) = holding();
    let mut returned = rig.ask(|caller| Message::give_back("lease-2".into(), None, caller));
    rig.answer("return", 200, receipt());
    ready(&mut returned).unwrap();
    assert!(matches!(view.peek().1, Status::Returned));
    rig.assert_idle();
}

#[test]
fn an_agent_repeats_its_certificate() {
    let root = Root::new(&public_key(SERVER), Some("vector")).unwrap();
    let sold = || claims(json!({}));
    let holds = |borrowed: bool, signed: Value| {
        let allowed = changed(sold(), json!({ "agt": public_key(AGENT), "brw": borrowed }));
        root.verify(&agent_token(AGENT, json!([token(SERVER, allowed)]), signed)).is_ok()
    };
    assert!(holds(false, sold()));
    assert!(holds(true, changed(sold(), json!({ "with": [] }))));
    assert!(!holds(true, sold()));
    assert!(!holds(false, changed(sold(), json!({ "atr": { "edition": "pro" } }))));
    assert!(!holds(false, changed(sold(), json!({ "atr": {} }))));
    assert!(!holds(false, claims(json!({ "atr": { "edition": "pro" } }))));
    assert!(!holds(false, claims(json!({ "cnt": 9 }))));
}
