"""The answers that applications work with. `raw` has all that the engine said."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Score:
    """A model's score of one customer, 0 to 1."""

    score: float
    baseline: float | None = None
    explanations: list[dict[str, Any]] = field(default_factory=list)
    raw: dict[str, Any] = field(default_factory=dict, repr=False)

    @classmethod
    def read(cls, raw: dict[str, Any]) -> Score:
        return cls(raw["score"], raw.get("baseline"), raw.get("explanations", []), raw)


@dataclass(frozen=True)
class OfferScore:
    """An offer's place in a ranking.

    Of a bandit, `score` is the draw that ranks, `expected` the expected success
    rate and `propensity` the probability that the offer is first.
    """

    offer: str
    score: float
    expected: float | None = None
    propensity: float | None = None
    expected_value: float | None = None
    explanations: list[dict[str, Any]] = field(default_factory=list, repr=False)
    baseline: float | None = field(default=None, repr=False)


@dataclass(frozen=True)
class Decision:
    """A ranking of offers, the best first. Outcomes name it by its `id`.

    undistinguished: no input of the model tells the offers apart, so they are in the order of the request.
    own_id: the caller chose the id, so the engine cannot see the model's family in it.
    """

    id: str
    offers: list[OfferScore]
    customer: str | None = None
    model: str = ""
    variant: str | None = None
    raw: dict[str, Any] = field(default_factory=dict, repr=False)
    undistinguished: bool = False
    own_id: bool = False

    @property
    def best(self) -> str:
        """The id of the first offer."""
        return self.offers[0].offer

    @classmethod
    def read(cls, raw: dict[str, Any], own_id: bool = False) -> Decision:
        offers = [
            OfferScore(
                s["offerId"],
                s["score"],
                s.get("expected"),
                s.get("propensity"),
                s.get("expectedValue"),
                s.get("explanations", []),
                s.get("baseline"),
            )
            for s in raw["scores"]
        ]
        undistinguished = bool(raw.get("undistinguished"))
        return cls(raw["decisionId"], offers, raw.get("customerId"), raw["modelKey"], raw.get("variant"), raw, undistinguished, own_id)


@dataclass(frozen=True)
class Variant:
    """What a visitor sees of an optimization: a level of each factor."""

    number: int
    levels: dict[str, str | bool]
    raw: dict[str, Any] = field(default_factory=dict, repr=False)

    @classmethod
    def read(cls, raw: dict[str, Any]) -> Variant:
        return cls(raw["variant_number"], raw["variant"], raw)
