"""What the client says to somebody who has not read its source."""

import inspect
import warnings

import pandas as pd
import pytest

from praetor_client import AsyncClient, Client, operations
from praetor_client.session import Session
from praetor_client.values import labels


def test_help_shows_the_parameters() -> None:
    for client in (Client, AsyncClient):
        assert client.record.__name__ == "record"
        assert list(inspect.signature(client.record).parameters)[:3] == ["frame", "target", "positive"]


def test_counts_are_no_labels() -> None:
    with pytest.warns(UserWarning, match="2 rows count as failures, as their orders is neither 0 nor 1"):
        assert list(labels(pd.DataFrame({"orders": [0, 1, 2, 3]}), "orders", True)) == [False, True, False, False]
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        for column in ([0, 1], [0.0, 1.0], [False, True], [-1, 1], pd.array([False, True], dtype="boolean")):
            labels(pd.DataFrame({"y": column}), "y", True)
        labels(pd.DataFrame({"y": [0, 1, 2]}), "y", 1)


@pytest.mark.parametrize("amount", [float("nan"), pd.NA])
def test_a_missing_amount_is_no_reward(client: Client, amount: float) -> None:
    with pytest.raises(ValueError, match="would count as 1"):
        client.reward("visitor", "order", amount)


def test_none_is_left_out_of_a_query() -> None:
    steps = operations.request(Session(["http://node"], None), "GET", "/api/v1/offers", query={"channelId": None, "days": 0})
    assert next(steps).url == "http://node/api/v1/offers?days=0"
