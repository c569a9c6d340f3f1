"""Plots for notebooks: `pip install praetor-client[plot]`.

Each function takes what the client returned and draws it on `ax`, or on axes of
its own, which it returns.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from .types import OfferScore, Score

if TYPE_CHECKING:
    from matplotlib.axes import Axes

JSON = dict[str, Any]
BLUE, RED, GREY = "#3465a4", "#c0504d", "#888888"


def _axes(ax: Axes | None) -> Axes:
    if ax is not None:
        return ax
    import matplotlib.pyplot as plt

    return plt.subplots()[1]


def calibration(monitoring: JSON, ax: Axes | None = None) -> Axes:
    """How often customers accepted, by the score they had: of `client.monitoring(model)`."""
    bins = [b for b in monitoring["total"]["calibration"] if b["samples"]]
    if not bins:
        raise ValueError("no served score was followed by an outcome yet")
    ax = _axes(ax)
    ax.plot([0, 1], [0, 1], color=GREY, linewidth=1, label="perfect")
    ax.plot([b["meanScore"] for b in bins], [b["rate"] for b in bins], "o-", color=BLUE, label=monitoring["modelKey"])
    last = -1.0
    for b in bins:
        if b["meanScore"] - last > 0.04:  # or they would cover each other
            last = b["meanScore"]
            ax.annotate(f"{b['samples']:,}", (last, b["rate"]), textcoords="offset points", xytext=(4, -10), fontsize=7)
    ax.set(xlabel="mean score", ylabel="rate of positive outcomes", xlim=(0, 1), ylim=(0, 1))
    ax.legend()
    return ax


def predictors(report: JSON, most: int = 20, ax: Axes | None = None) -> Axes:
    """The AUC of each input alone, in all rows or where it matters most: of `client.predictors(model)`."""

    def strength(p: JSON) -> float:
        return float(max(p["auc"], p.get("aucWithinOffers", 0), p.get("strongestOffer", p)["auc"]))

    found = sorted(report["predictors"], key=strength, reverse=True)[:most][::-1]
    names = [p["field"] + (f"={p['member']}" if "member" in p else "") for p in found]
    ax = _axes(ax)
    ax.barh(names, [p["auc"] - 0.5 for p in found], left=0.5, color=BLUE, label="all offers together")
    if any("aucWithinOffers" in p for p in found):
        ax.plot([strength(p) for p in found], names, "ko", label="where it matters most")
        ax.legend()
    ax.set(xlabel="AUC of the input alone")
    return ax


def learning_curve(model: JSON, metric: str = "auc", ax: Axes | None = None) -> Axes:
    """A metric of each trained version by its number of samples: of `client.model(model)`."""
    points = [(v["trainingSamples"], v["metrics"][metric]) for v in model["versions"] if metric in (v["metrics"] or {})]
    if not points:
        raise ValueError(f"no version of {model['key']} has the metric {metric}")
    ax = _axes(ax)
    ax.plot(*zip(*sorted(points)), "o-", color=BLUE)
    ax.set(xlabel="outcomes learned from", ylabel=metric, title=model["key"])
    return ax


def experiment(results: JSON, ax: Axes | None = None) -> Axes:
    """The rate of each variant with its 95 % interval: of `client.experiment_results(id)`."""
    variants = results["variants"][::-1]
    rates = [v["rate"] for v in variants]
    errors = [
        [max(0.0, v["rate"] - v["ciLower"]) for v in variants],
        [max(0.0, v["ciUpper"] - v["rate"]) for v in variants],
    ]
    ax = _axes(ax)
    names = ["champion" if v["variant"] == "__champion__" else v["variant"] for v in variants]
    ax.errorbar(rates, names, xerr=errors, fmt="o", color=BLUE, capsize=3)
    ax.set(xlabel="rate of positive outcomes, 95 % interval")
    ax.margins(y=0.2)
    return ax


def waterfall(score: Score | OfferScore, most: int = 10, ax: Axes | None = None) -> Axes:
    """What each input adds to a score, in the model's own units (log-odds, or points of a scorecard)."""
    parts: list[tuple[str, float]] = [
        (e["field"] if "field" in e else e["rule"], e["contribution"]) for e in score.explanations if "contribution" in e
    ]
    if score.baseline is None or len(parts) < len(score.explanations):
        raise ValueError("the score has no contributions; rank with explain=True, and note that bandits explain by arms")
    parts.sort(key=lambda part: -abs(part[1]))
    if len(parts) > most:
        parts = [*parts[:most], (f"{len(parts) - most} more", sum(value for _, value in parts[most:]))]
    ax = _axes(ax)
    at = score.baseline
    for row, (name, value) in enumerate(parts):
        ax.barh(row, value, left=at, color=BLUE if value >= 0 else RED)
        at += value
    ax.axvline(score.baseline, color=GREY, linewidth=1)
    ax.set_yticks(range(len(parts)), [name for name, _ in parts])
    ax.invert_yaxis()
    ax.use_sticky_edges = False
    ax.margins(x=0.05)
    ax.set(xlabel=f"from {score.baseline:.3g} to {at:.3g}", title=f"score {score.score:.3f}")
    return ax
