"""Values of pandas and numpy as JSON has them, and rows in requests of the engine's size."""

from __future__ import annotations

import json
import math
import re
import warnings
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, timedelta
from decimal import Decimal
from enum import Enum
from typing import TYPE_CHECKING, Any
from uuid import UUID

if TYPE_CHECKING:
    import pandas as pd

# The engine takes bodies of at most 1 MiB; the rest is for what surrounds the rows.
REQUEST_BYTES = 1_000_000
# The column that has the offers unless another one is named.
OFFER = "offerId"
# A time as text can be read in one way only if it begins with its year, or has a whole year and the name of its month.
CLEAR_TIME = re.compile(
    r"\s*(\d{4}[-/.]\d|(19|20)\d\d[01]\d[0-3]\d)|(?=.*\d{4}).*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)", re.IGNORECASE
)


@dataclass(frozen=True)
class Columns:
    """The columns of a table that are no attributes of the customer."""

    customer: str | None
    offer: str | None
    offer_attributes: list[str]

    @classmethod
    def of(cls, customer: str | None, offer: str | None, offer_attributes: Sequence[str]) -> Columns:
        """The columns as a caller names them."""
        if isinstance(offer_attributes, str):
            raise TypeError("offer_attributes must be a list of columns, got a str")
        return cls(customer, offer, list(offer_attributes))

    def attributes(self, frame: pd.DataFrame) -> pd.DataFrame:
        """The other columns."""
        named = [column for column in (self.customer, self.offer, *self.offer_attributes) if column is not None]
        return frame.drop(columns=named, errors="ignore")


def plain(value: Any) -> Any:
    """The value in types that JSON has. What is missing (NaN, NaT, pandas.NA) is None, a duration is its seconds, and a member of an enum its value."""
    if value is None or isinstance(value, (str, bool, int)) and type(value).__module__ == "builtins":
        return value
    if isinstance(value, Enum):
        return plain(value.value)
    if isinstance(value, Mapping):
        return {text(k): plain(v) for k, v in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return [plain(v) for v in value]
    if type(value).__name__ in ("NAType", "NaTType"):
        return None
    if isinstance(value, float):  # numpy.float64 is one
        if math.isinf(value):
            raise ValueError("a value is infinite, which JSON cannot say; replace it, by a missing value for instance")
        return None if math.isnan(value) else float(value)
    if isinstance(value, timedelta):  # pandas.Timedelta is one
        return value.total_seconds()
    if hasattr(value, "isoformat"):  # datetime, date, pandas.Timestamp
        return value.isoformat()
    if hasattr(value, "tolist"):  # numpy's arrays and scalars
        dtype = str(getattr(value, "dtype", ""))
        if dtype in ("datetime64[ns]", "timedelta64[ns]"):  # tolist makes numbers of these
            value = value.astype(dtype.replace("[ns]", "[us]"))
        return plain(value.tolist())
    if isinstance(value, Decimal):
        return plain(float(value))
    if isinstance(value, UUID):
        return str(value)
    if type(value).__name__ == "Interval":  # of pandas.cut; one empty cell turns the edge 18 into 18.0
        return re.sub(r"\.0\b", "", str(value))
    return value


def text(name: object) -> str:
    """A name as text. For a member of an enum, str gives "Offer.TRAVEL" and not its value."""
    return str(name.value if isinstance(name, Enum) else name)


def rows(frame: pd.DataFrame) -> Iterator[dict[str, Any]]:
    """The rows as attributes, without what is missing."""
    columns = [text(c) for c in frame.columns]
    if len(set(columns)) < len(columns):
        raise ValueError(f"two columns have one name: {', '.join(sorted(c for c in set(columns) if columns.count(c) > 1))}")
    for _, *row in frame.itertuples(name=None):  # without the index, a frame without columns has no rows
        attributes = {}
        for column, value in zip(columns, row):
            try:
                value = plain(value)
            except ValueError as error:
                raise ValueError(f"{column}: {error}") from None
            if value is not None:
                attributes[column] = value
        yield attributes


def named(values: Any) -> Any:
    """A pandas.Series, such as a row of a table, as a mapping; anything else as it is."""
    return values.to_dict() if getattr(values, "ndim", None) == 1 and hasattr(values, "to_dict") else values


def identifier(cell: Any, name: object, stored: Any = None) -> str | None:
    """A cell as an id. 101.0 is "101": one empty cell makes pandas store whole numbers as floats.

    stored is the dtype that the cell comes from.
    """
    value = plain(cell)
    if isinstance(value, float) and value.is_integer():
        size = getattr(cell if stored is None else stored, "itemsize", 8)
        exact = 2 ** {2: 11, 4: 24}.get(size, 53)  # from here on, floats skip whole numbers
        if abs(value) >= exact and not isinstance(cell, Decimal):
            raise ValueError(f"{name} has the float {value!r}, which may have lost digits; read the column as text (dtype=str)")
        value = int(cell if isinstance(cell, Decimal) else value)
    return None if value is None else str(value)


def ids(column: pd.Series[Any]) -> list[str | None]:
    """The cells as ids."""
    stored = column.cat.categories.dtype if column.dtype == "category" else column.dtype
    return [identifier(cell, column.name, stored) for cell in column]


def times(column: pd.Series[Any]) -> list[str]:
    """The cells as times in UTC, written as the history shows them. What can be read in several ways is refused."""
    import pandas as pd

    for cell in column:
        if isinstance(cell, str):
            if not CLEAR_TIME.match(cell):
                raise ValueError(f"{column.name} has {cell!r}, which is no clear time; make times of it with pandas.to_datetime(..., format=...)")
        elif not isinstance(cell, date) and type(cell).__name__ != "datetime64":
            raise ValueError(f"{column.name} has {cell!r}, which is no time; make times of numbers with pandas.to_datetime(..., unit=...)")
    return [at.isoformat(timespec="milliseconds").replace("+00:00", "Z") for at in pd.to_datetime(column, utc=True)]


def content(outcome: Mapping[str, Any]) -> int:
    """A hash that is equal for an outcome as it is sent and as the history shows it."""

    def fields(attributes: Mapping[str, Any], prefix: str) -> Iterator[str]:
        for name, value in attributes.items():
            if isinstance(value, Mapping):
                yield from fields(value, f"{prefix}{name}.")
            elif isinstance(value, list):
                yield from (repr((prefix + name, member)) for member in value if member is not None)
            elif value is not None:
                yield repr((prefix + name, value + 0.0 if type(value) in (int, float) else value))

    names = (outcome.get(name) or "" for name in ("customerId", "offerId", "modelId", "outcome", "timestamp"))
    return hash((*names, *(frozenset(fields(outcome.get(row) or {}, "")) for row in ("attributes", "offerAttributes"))))


def offers_of(frame: pd.DataFrame, offer: str | None) -> list[str | None]:
    """The offer of each row, None where it has none."""
    if offer is None or offer == OFFER and OFFER not in frame:
        return [None] * len(frame)
    return ids(frame[offer])


def labels(frame: pd.DataFrame, target: str, positive: Any) -> pd.Series[bool]:
    """Whether each row is a success. A row without a label is refused, and so is a label that no row has."""
    column = frame[target]
    if column.isna().any():
        raise ValueError(f"{int(column.isna().sum())} rows have no {target}; drop them, or say what they are")
    success = column.map(plain) == plain(positive) if isinstance(positive, Enum) else column == positive
    if len(frame) and not success.any():
        raise ValueError(f"no {target} is {positive!r}: name the label of a success by `positive`")
    if positive is True and column.nunique() > 2:
        others = int((~success & (column != 0)).sum())
        warnings.warn(f"{others} rows count as failures, as their {target} is neither 0 nor 1; make the column True or False, or name `positive`", stacklevel=2)
    if isinstance(positive, str):
        failures = column[~success].astype(str).str.strip().str.lower()
        if odd := int(failures.isin([positive.strip().lower(), ""]).sum()):
            warnings.warn(f"{odd} rows count as failures, as their {target} is empty or another spelling of {positive!r}", stacklevel=2)
    return success


def sorted_by(success: pd.Series[bool], attributes: pd.DataFrame) -> str | None:
    """The column by which a table is sorted. Labels may also be sorted within groups."""
    if len(success) < 200:
        return None
    rate = float(success.mean())
    by_chance = 2 * rate * (1 - rate) * len(success)  # changes of the label from a row to the next
    if by_chance >= 20 and (success.to_numpy(bool)[1:] != success.to_numpy(bool)[:-1]).sum() < by_chance / 4:
        return text(success.name)
    for name, column in attributes.items():
        values = column.dropna()
        with suppress(TypeError, ValueError, NotImplementedError):  # values without an order
            if len(values) >= 200 and (values.is_monotonic_increasing or values.is_monotonic_decreasing) and values.iloc[0] != values.iloc[-1]:
                return text(name)
    return None


def chunks(items: Iterator[dict[str, Any]], most: int) -> Iterator[list[dict[str, Any]]]:
    """The items in lists that fit into a request."""
    chunk: list[dict[str, Any]] = []
    size = 0
    for item in items:
        length = len(json.dumps(item)) + 1
        if chunk and (len(chunk) == most or size + length > REQUEST_BYTES):
            yield chunk
            chunk, size = [], 0
        chunk.append(item)
        size += length
    if chunk:
        yield chunk
