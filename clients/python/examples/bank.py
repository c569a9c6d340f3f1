"""Trains two models on a table of calls and compares them on every fifth row."""

import sys

import pandas as pd

from praetor_client import Client

calls = pd.read_csv(sys.argv[1], sep=";").drop(columns="duration")  # known only after the call
train, test = calls[calls.index % 5 != 0], calls[calls.index % 5 == 0]
sandbox = Client().request("POST", "/api/v1/sandboxes")  # an empty tenant; Client reads PRAETOR_URL and PRAETOR_KEY
engine = Client(key=sandbox["key"])
engine.record(train, target="y", positive="yes")
for kind in "logistic_regression", "bayesian":
    engine.create_model(kind, kind)
    engine.train(kind)
print(engine.compare(["logistic_regression", "bayesian"], test, target="y", positive="yes"))
print(test.join(engine.score_frame("bayesian", test.drop(columns="y"))).nlargest(5, "score"))
