"""The client against a real node."""

import asyncio
from dataclasses import replace

import pytest

from praetor_client import ApiError, AsyncClient, Client

OFFERS = ["travel", {"id": "cashback", "attributes": {"fee": 0}}]


def test_a_decision_is_learned(client: Client) -> None:
    client.create_model("checkout", "contextual_bandit")
    wants = {"student": "cashback", "family": "travel"}
    for n in range(300):
        segment = ("student", "family")[n % 2]
        decision = client.rank("checkout", OFFERS, customer=f"C{n}", attributes={"segment": segment})
        recorded = client.respond(decision, "accept" if decision.best == wants[segment] else "dismiss")
        assert recorded["joined"] and recorded["offerId"] == decision.best
    for segment, offer in wants.items():
        decision = client.rank("checkout", OFFERS, customer="new", attributes={"segment": segment})
        expected = {o.offer: o.expected for o in decision.offers}
        assert max(expected, key=lambda o: expected[o] or 0) == offer


def test_an_answer_to_a_forgotten_decision_with_an_own_id_stays_in_its_family(client: Client) -> None:
    mail = client.create_model("mail", "thompson_bandit")
    decision = client.rank("mail", ["travel"], customer="late", decision_id="order-1")
    recorded = client.respond(replace(decision, id="forgotten"), "accept")
    assert not recorded["joined"] and recorded["modelId"] == mail["id"]
    assert client.respond("forgotten-too", "accept", customer="late", offer="travel", model="mail")["modelId"] == mail["id"]


def test_a_dry_run_is_no_decision(client: Client) -> None:
    client.create_model("shadow", "contextual_bandit")
    ranking = client.rank("shadow", OFFERS, customer="C1", explain=True, dry_run=True)
    assert ranking.id == "" and len(ranking.offers) == 2 and "reasons" in ranking.raw["scores"][0]
    with pytest.raises(ValueError, match="dry run"):
        client.respond(ranking, "accept")


def test_asynchronous(node: tuple[str, str]) -> None:
    async def shop() -> None:
        async with AsyncClient(*node) as client:
            await client.create_model("async", "thompson_bandit")
            decisions = await asyncio.gather(*(client.rank("async", OFFERS, customer=f"A{n}") for n in range(20)))
            answers = await asyncio.gather(*(client.respond(d, "accept") for d in decisions))
            assert len({a["interactionId"] for a in answers}) == 20

    asyncio.run(shop())


def test_the_engines_message_is_the_exceptions(client: Client) -> None:
    with pytest.raises(ApiError) as caught:
        client.create_model("", "scorecard")
    assert caught.value.status == 400
    assert "key: must be 1 to 255 characters, got 0" in str(caught.value)
    with pytest.raises(ApiError, match="404 NOT_FOUND"):
        client.rank("no-such-model", ["a"])


def test_a_repeated_outcome_counts_once(client: Client) -> None:
    first = client.respond(None, "click", customer="twice", offer="a", key="k1")
    again = client.respond(None, "click", customer="twice", offer="a", key="k1")
    assert again["duplicate"] and again["interactionId"] == first["interactionId"]


def test_an_optimization_serves(client: Client) -> None:
    made = client.request("POST", "/api/v2/optimizations", {
        "name": "page", "model_type": "mab", "training_data_config": {
            "design_factors": [{"name": "headline", "dtype": "str", "levels": ["short", "long"]}],
            "reward": {"name": "signup", "type": "bool"},
            "attribution": {"type": "last_touch", "conversion_window_hours": 24}}})  # fmt: skip
    variant = client.serve(made["id"], "v-1")
    assert variant.levels["headline"] in ("short", "long")
    assert client.serve(made["id"], "v-1").number == variant.number
    assert [client.reward("v-1", "signup", optimization=made["id"], key="once") for _ in range(2)] == [True, False]
    results = client.request("GET", f"/api/v2/optimizations/{made['id']}/results")
    assert sum(v["conversions"] for v in results["variants"]) == 1
