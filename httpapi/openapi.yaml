# The API of praetor. This file is the source: it is embedded in the binary and
# served as /openapi.json and /docs, and a test holds it equal to the server's
# route table, roles included (x-role).
openapi: 3.1.0
info:
  title: praetor
  version: "1.0.0"
  summary: An in-memory decisioning engine.
  description: |
    Models score customers and offers, learn from outcomes, and are replicated by one log.

    Authentication: `Authorization: Bearer <key>` or `X-API-Key: <key>`. The key decides the tenant and the role; the operator's
    key names the tenant it acts in by `X-Tenant-Id`. An object of another tenant is answered like one that does not exist.

    Roles: `admin` > `editor` > `viewer`, each with all rights of those below. A viewer reads and scores, and records nothing. Applications
    use `service`: it scores, serves and records outcomes, and reads nothing. A key that is limited to families or
    optimizations can use these alone, and nothing that concerns the whole tenant.

    Writes answer with `X-Applied-Index: N`; a read on any node that sends `X-Min-Index: N` sees the write, and knows a key that it made (it waits up to 5 s,
    then 503). Scores and reads go on without a leader and say so with `X-Stale: true`.

    Unknown fields in a body are ignored; `?strict=true` or `Prefer: handling=strict` refuses them, but for what is within
    `config`, `modelState` and other objects whose fields are a model type's own. Bodies are UTF-8 JSON of at
    most 1 MiB, where a route does not say otherwise; a duplicated field is refused. The dotted names of nested attributes
    may together be 8 times as long as the body, and 128 KiB. Times are RFC 3339 in UTC, with milliseconds in /api/v1.

    Lists take `limit` (1 to 100, 50 by default) and `cursor`, and come newest first, where a route does not say otherwise. The audit log has `page` for `cursor`.
    /api/v2 has `offset` for optimizations; its other lists come whole.

    Any route may also answer 405 (another method), 408 (the request arrived too slowly), 431 (headers of more than 16 KiB) and 413 (the answer would be larger than the node's memory for answers).
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: /
    description: this node
security:
  - bearer: []
  - apiKey: []
tags:
  - name: models
    description: Models and their versions.
  - name: registry
    description: The status of models in their families. A family has one champion at most, on every node, at every moment.
  - name: experiments
    description: Customers divided between a champion and its challengers, and the results.
  - name: scoring
    description: Scores of customers, offers and batches. Every node answers alone, also without a leader.
  - name: decisions
    description: Which decisions the nodes log, for `praetor evaluate` to tell what another model would have earned.
  - name: training
    description: Training from the recorded outcomes, at once or as a job.
  - name: outcomes
    description: What customers did with offers. An acknowledged outcome is durable and counted once.
  - name: events
    description: What happened, sent to other systems by webhooks and as a stream.
  - name: administration
    description: Keys, tenants and the cluster.
  - name: optimizations
    description: Factorial optimizations (/api/v2) of what visitors see, their models, and what was observed. Answers carry `meta`, errors are `{error, meta}`.
  - name: warehouse
    description: Where the observations of optimizations come from, besides the engine's own store.
  - name: flags
    description: Optimizations and families as feature flags, for the OpenFeature SDKs (OFREP).
  - name: system
    description: Probes, metrics and this description. No key is needed.
paths:
  /api/v1/algorithm-models:
    get:
      operationId: listModels
      tags: [models]
      x-role: viewer
      summary: List the models
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list, without modelState
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ModelList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createModel
      tags: [models]
      x-role: editor
      summary: Create a model
      description: A key that is taken is 400. A tenant may have `--max-models` models (2000); one more is 422 with the reason `too_many_models`.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ModelCreate"}
            example: {key: propensity-credit-card, name: Credit Card Propensity, modelType: scorecard, targetField: converted, predictors: [income, credit_score, tenure_months]}
      responses:
        "201":
          description: the model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Model"}
              example: {id: model_001, key: propensity-credit-card, name: Credit Card Propensity, description: "", modelType: scorecard, status: draft, version: 1, trainingSamples: 0, config: {}, targetField: converted, targetSchemaKey: null, predictors: [income, credit_score, tenure_months], metrics: {}, metricsHistory: [], learningConfig: {}, outcomeWeights: null, interactionFeatures: {}, evolutionConfig: {}, registryStatus: draft, family: Credit Card Propensity, lastTrainedAt: null, createdAt: "2026-01-20T10:00:00.000Z", updatedAt: "2026-01-20T10:00:00.000Z"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteModelByQuery
      tags: [models]
      x-role: editor
      summary: Delete a model, named by the query
      parameters:
        - {name: id, in: query, required: true, description: id or key of the model, schema: {type: string, minLength: 1, maxLength: 255}}
        - {$ref: "#/components/parameters/Force"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/train:
    post:
      operationId: bulkTrain
      tags: [training]
      x-role: editor
      summary: Train the model that the body names
      description: |
        An unknown model, and fewer than 50 interactions in the tenant, are 400 here; the latter also with `"status": "insufficient_data"` next to the error.
      parameters:
        - {$ref: "#/components/parameters/Async"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BulkTrainRequest"}
            example: {modelId: model_001}
      responses:
        "200":
          description: the result
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TrainResult"}
              example: {modelId: model_001, modelType: bayesian, sampleCount: 1250, metrics: {accuracy: 0.74, precision: 0.68, recall: 0.71, f1: 0.69, auc: 0.76, logLoss: 0.51, brier: 0.17, sampleCount: 250, positiveRate: 0.31, evaluation: holdout}, status: success}
        "202":
          description: the job, with async=true
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/{id}:
    get:
      operationId: getModel
      tags: [models]
      x-role: viewer
      summary: Get a model with its versions
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Include"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the model and its versions, newest first
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ModelDetail"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      operationId: updateModel
      tags: [models]
      x-role: editor
      summary: Change a model
      description: |
        Only the given fields change. An object such as `config` or `learningConfig` replaces the old one whole: members that it lacks get their defaults. `version` stays. A `modelState` that the model type cannot load is 400 and changes nothing.
        A new `modelState`, or new rules of a scorecard, drop the `metrics` of the last training, so the rollback guard has nothing to compare: send your own with it. An upload is no version; export the model first if you may want the old state back.
        `key` and `modelType` cannot be changed. Like all unknown fields they are ignored, or 400 with `?strict=true`.
        A champion that moves to another `family` stays one, and is refused (409) where there is one; moved by an `editor` it is a challenger there.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ModelUpdate"}
            example: {status: paused}
      responses:
        "200":
          description: the changed model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Model"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteModel
      tags: [models]
      x-role: editor
      summary: Delete a model
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Force"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/import:
    post:
      operationId: importModel
      tags: [models]
      x-role: admin
      summary: Make a model of what another engine or library exported
      description: |
        praetor: a document of /export as it is, with all versions and their states; its key and name stay unless the document gets others
        beside them (`key`, `name`). It may also be the member model of an object with its format.
        lightgbm_text: the text of LightGBM's model file. lightgbm_json: the object that LightGBM's dump_model gives.
        Inputs have the names in the file, where LightGBM has written each space as "_".
        xgboost_json: the object that XGBoost's save_model writes, of a gbtree for binary:logistic with feature names and at most 600,000 nodes;
        trees after its best_iteration are left out. They make a
        gradient_boosted model and need key and name. pmml: the text of a PMML 4 document with a Scorecard or a binary RegressionModel, as /export writes them and other
        tools do; what would change its scores and has no form here is refused. In the registry an imported model starts as a draft. A configuration's secrets
        are not in an export: give config with them. A key of config or learningConfig that this build does not know is refused (400), as in a create:
        upgrade first, or give that field without the key. The body may have 64 MiB.
        Of that, `config`, `predictors` and the other settings may have 8 times the size of an ordinary body, and less on a node with under 1 GiB (413).
        The model may have at most a twentieth of the node's `--max-memory` (413).
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ImportRequest"}
            example: {format: lightgbm_text, key: churn, name: Churn, model: "tree\nversion=v4\n…"}
      responses:
        "201":
          description: the model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Model"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/{id}/predictors:
    get:
      operationId: modelPredictors
      tags: [models]
      x-role: viewer
      summary: What the recorded outcomes say of each input
      description: |
        For every predictor its AUC alone, its bins with the propensity of each, how often it is missing, and its drift: the population
        stability index (PSI) of the last day against the rows that the model was trained on (above 0.1 moderate, above 0.25
        significant). Reads the history: one report at a time, of at most about a million interactions, sampled from more.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {name: bins, in: query, description: most bins of a number, schema: {type: integer, minimum: 2, maximum: 50, default: 10}}
        - {name: categories, in: query, description: most categories with a bin of their own, schema: {type: integer, minimum: 1, maximum: 100, default: 20}}
        - {name: maxPredictors, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 500}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the report
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PredictorReport"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/export:
    get:
      operationId: exportModel
      tags: [models]
      x-role: editor
      summary: A model in a format that another engine or library reads
      description: |
        praetor has everything, with all versions and their states; a version that cannot be restored here has none. The other formats
        have what scores. Secrets of the configuration are not in any. Nor is the evidence of `learningConfig.adaptive`: an imported model starts without it.
        Give a reader of PMML each field in its declared type: some misread `true` for a double, or 1 for a boolean. An input that the newest 1000 outcomes have
        only as a boolean is declared as one. The export is refused (422) if it is also used as a number.
        PMML has no arrays. Other tools would score rows with arrays differently, so the export is refused (422) if an input of the model is an array in one of the newest 1000 outcomes.

        Each version has a whole state. An export that is larger than the node's memory for answers (an eighth of `--max-memory`, at least 64 MiB)
        is refused with 413, and the message says how many versions fit. An import takes at most 64 MiB.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {name: format, in: query, description: "lightgbm_text and lightgbm_json: of gradient_boosted, in the form the trees were given in; pmml: of scorecard and logistic_regression", schema: {type: string, enum: [praetor, lightgbm_text, lightgbm_json, pmml], default: praetor}}
        - {name: versions, in: query, description: "of praetor: only so many versions, the newest; 0 is none. What the model has learned up to now is always there", schema: {type: integer, minimum: 0, maximum: 500}}
        - {name: version, in: query, description: "of praetor: only this version; not together with versions", schema: {type: integer, format: int64, minimum: 1}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {type: object, additionalProperties: true}
            text/plain:
              schema: {type: string}
            application/xml:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/restore:
    post:
      operationId: restoreVersion
      tags: [models]
      x-role: editor
      summary: Bring a version's state back as a new version
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RestoreRequest"}
            example: {version: 2}
      responses:
        "200":
          description: the model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Model"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/{id}/reset-offer:
    post:
      operationId: resetOffer
      tags: [models]
      x-role: editor
      summary: Reset, pause or resume adaptive learning of an offer, a category, a channel, or all
      description: |
        reset: the scope's evidence becomes a prior alone, by default that of the offer's category; a bandit's arms are reset the same way. pause: outcomes of the
        scope are recorded and move neither evidence nor learned state of this model, until resume. Later trainings leave them out too. offerId, categoryId and channelId are
        other names of scopeId.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ResetOfferRequest"}
            example: {offerId: offer_auto_renewal, resetTo: category_prior, reason: Fixed qualification rules}
      responses:
        "200":
          description: what was done
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Adaptation"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/{id}/monitoring:
    get:
      operationId: modelMonitoring
      tags: [models]
      x-role: viewer
      summary: What a model did since it serves
      description: |
        Responses by day (UTC), and AUC, log-loss, calibration and PSI of the scores that were served, joined to the outcomes that followed
        by decisionId or by customer and offer. The same on every node; what was served shows within about a minute.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {name: days, in: query, description: "how many, today's included", schema: {type: integer, minimum: 1, maximum: 35, default: 14}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the report
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Monitoring"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/monitoring:
    get:
      operationId: monitoringOfAll
      tags: [models]
      x-role: viewer
      summary: What each model did in the last days, on one line each
      description: |
        All models of the tenant, ordered by family and key. The monitoring of one model has its days, its calibration and its alerts.
      parameters:
        - {name: days, in: query, description: "how many days, up to today in UTC", schema: {type: integer, minimum: 1, maximum: 35, default: 14}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a line for each model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ModelFiguresList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/offers:
    get:
      operationId: listOffers
      tags: [models]
      x-role: viewer
      summary: What customers answered to each offer, whatever model decided
      description: |
        The figures of the last days, up to today in UTC, and those of as many days before. A response is an outcome that says yes or no: a positive one, a negative one, or the
        silence that models learn as a no. A decision has one response, its first, and the yeses to other offers of its page that the customer saw and never answered before. The rate is of the contacts. These are, in each channel,
        the impressions or, where there are fewer of them, the responses: an impression without an answer is no yes. Intervals are Wilson's at 95 %, widened by `designEffect` where customers return.
        An answer counts on the day of its impression and in the channel of its decision. Where yeses take time, the rate leaves out the contacts that are `awaited`.

        The totals also have the outcomes without an offer. A tenant has up to 65 536 offers (by category and channel) that are counted by themselves; those without an outcome for
        the longest time are in the totals alone.
      parameters:
        - {name: days, in: query, description: how many days, schema: {type: integer, minimum: 1, maximum: 92, default: 7}}
        - {name: channelId, in: query, description: the outcomes of one channel alone, schema: {type: string, maxLength: 255}}
        - {name: categoryId, in: query, description: the outcomes of one category alone, schema: {type: string, maxLength: 255}}
        - name: order
          in: query
          description: |
            best has the offer first whose rate is surely the highest (by ciLower), worst the one whose rate is surely the lowest (by ciUpper); responses and name as they say
          schema: {type: string, enum: [best, worst, responses, name], default: best}
        - name: details
          in: query
          description: also the channels of both periods, and the channels and days of each offer. An offer can have the lowest rate of all, and the highest in each channel
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the totals, the days, and a part of the offers
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OfferReport"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/alerts:
    get:
      operationId: listAlerts
      tags: [models]
      x-role: viewer
      summary: What needs attention
      description: The rules that models break now, by model. Paused and archived models have none. An alert that was put off has `snoozedUntil`.
      parameters:
        - {name: rule, in: query, schema: {type: string, enum: [no_responses, one_class, auc_low, score_psi, responses_drop, predictor_psi, bandit_collapsed, bandit_converged, impressions_missing, answers_late, calibration_off, never_trained, input_changed, endpoint_failing]}}
        - {name: modelId, in: query, description: the id or the key of a model, schema: {type: string, maxLength: 255}}
        - {name: severity, in: query, schema: {type: string, enum: [info, warning, critical]}}
        - {name: state, in: query, description: "those that stand, the newest 20 of each model that were closed, or both", schema: {type: string, enum: [open, closed, all], default: open}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a page of alerts
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AlertList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/alerts/{id}/snooze:
    post:
      operationId: snoozeAlert
      tags: [models]
      x-role: editor
      summary: Put an alert off
      description: |
        For some days the alert is not counted and does not ask for anybody. It stays open, its snooze ends with it, and when its rule is broken anew there
        is a new alert.
      parameters:
        - {$ref: "#/components/parameters/AlertID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SnoozeRequest"}
            example: {days: 7}
      responses: &snoozed
        "200":
          description: the alert
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ModelAlert"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: unsnoozeAlert
      tags: [models]
      x-role: editor
      summary: Make an alert due again
      parameters:
        - {$ref: "#/components/parameters/AlertID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Prefer"}
      responses: *snoozed
  /api/v1/algorithm-models/{id}/adaptations:
    get:
      operationId: listAdaptations
      tags: [models]
      x-role: viewer
      summary: The evidence of a model
      description: Rows of a scope as they have faded to now - the global one, then categories, channels and offers, each by its id.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {name: scope, in: query, schema: {type: string, enum: [offer, category, channel, global]}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a page of rows
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EvidenceList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/decision-log:
    get:
      operationId: getModelDecisionLog
      tags: [decisions]
      x-role: viewer
      summary: Which decisions are logged of a model
      description: What holds for the model, and whose setting that is - its own, its family's or nobody's.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: what is logged
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DecisionLog"}
              example: {enabled: true, samplePct: 10, format: ndjson, features: true, updatedAt: "2026-03-14T06:00:00.000Z", source: model}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      operationId: setModelDecisionLog
      tags: [decisions]
      x-role: editor
      summary: Log the decisions of a model
      description: |
        Every node writes the decisions that it serves, and the outcomes it acknowledges that name them, to files of its own, off the response
        path. Whether a decision is in the sample depends on its decisionId alone. What is not given has its default.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DecisionLogSetting"}
            example: {enabled: true, samplePct: 10}
      responses:
        "200":
          description: what is logged
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DecisionLog"}
              example: {enabled: true, samplePct: 10, format: ndjson, features: true, updatedAt: "2026-03-14T06:00:00.000Z", source: model}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteModelDecisionLog
      tags: [decisions]
      x-role: editor
      summary: Take the setting of a model away
      description: The model then follows its family. Files stay.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: taken away
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/{id}/upgrade:
    post:
      operationId: upgradeModel
      tags: [models]
      x-role: editor
      summary: Make a model of the next type of a model
      description: |
        The ladder is scorecard, bayesian, logistic_regression, gradient_boosted. The new model has the key `{key}-{type}` (with `-2` and so
        on where that is taken) and the predictors, target, family and learningConfig of the old one, which stays as it is. It is a
        draft that has learned nothing. The top of the ladder and types that are not on it: 400. To gradient_boosted the ML worker must
        answer, else 503. Without `ML_WORKER_URL` the reason is `not_configured`: a repetition does not help.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpgradeRequest"}
            example: {}
      responses:
        "201":
          description: the new model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UpgradedModel"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/algorithm-models/{id}/evolution-history:
    get:
      operationId: getEvolution
      tags: [models]
      x-role: viewer
      summary: Where a model stands on the ladder
      description: |
        progressPct is 100 times the mean of min(1, samples/required) and min(1, auc/required), rounded; a requirement of 0 counts as met.
        readyToEvolve is that both are met. The samples are those of the last training.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: where it stands
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Evolution"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/reset-learning:
    post:
      operationId: resetLearning
      tags: [models]
      x-role: editor
      summary: Forget what a model learned
      description: |
        The state before it is stored as a version. A scorecard and an external_endpoint have nothing to forget: 400.

        With `input` the model forgets one input alone, such as a number whose scale wrong values spoilt, and goes on with the others; 404 where it
        has learned nothing of it. bayesian and online_learner learn it anew, logistic_regression with its next training; of the other types: 400.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ResetLearning"}
      responses:
        "200":
          description: the model, as a draft of a higher version
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Model"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/models/{id}/registry:
    get:
      operationId: getRegistry
      tags: [registry]
      x-role: viewer
      summary: Get a model's status in its family
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the registry entry
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RegistryEntry"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: setRegistry
      tags: [registry]
      x-role: admin
      summary: Change a model's status in its family
      description: |
        A draft may become challenger or archived, a challenger champion, archived or draft, a champion archived or challenger, an
        archived model draft; anything else is 400 with the reason `invalid_transition`. A family has one champion at most: promoting a
        model makes the champion before it a challenger in the same step, and names it in `demotedChampionId`.

        The rollback guard judges a model that is to be champion by what is known, in `metricsSnapshot` or else in the model's metrics: `auc`
        more than 5 % below that of the champion (as it was promoted, or else as it is), `psi.<feature>` over 0.25, `errorRate` over 0.02,
        `logLoss` more than 10 % above the champion's (a stored one allowing for a higher `positiveRate`), `calibration` (mean score by positive rate; below 1, its inverse) more than 25 % above the champion's.
        It refuses with 400 and the reason `rollback_guard`, and nothing is changed; `bypassRollbackGuard` permits it.

        60 requests in any 60 seconds are permitted to a tenant, on all nodes together. Every request with the role counts, refused ones
        too, but for those refused for this limit and for repetitions that get the first answer.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TransitionRequest"}
            example: {status: champion, actor: alice@example.com, metricsSnapshot: {auc: 0.79, accuracy: 0.83}}
      responses:
        "200":
          description: the status is changed
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            RateLimit: {$ref: "#/components/headers/RateLimit"}
            RateLimit-Policy: {$ref: "#/components/headers/RateLimitPolicy"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TransitionResult"}
              example: {modelId: model_001, previousStatus: challenger, newStatus: champion, demotedChampionId: model_old_001}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/families:
    get:
      operationId: listFamilies
      tags: [registry]
      x-role: viewer
      summary: List the families with their champions and members
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FamilyList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/families/{family}:
    get:
      operationId: getFamily
      tags: [registry]
      x-role: viewer
      summary: Get a family with its history
      description: |
        The history has the last 100 changes of status, the newest first. It ends with the family: when its last member is deleted or
        goes to another one.
      parameters:
        - {$ref: "#/components/parameters/FamilyName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the family
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FamilyDetail"}
              example: {family: credit-card-propensity, champion: {modelId: model_001, key: propensity-credit-card, name: Credit Card Propensity, modelType: bayesian, status: active, version: 3, promotedAt: "2026-04-22T10:00:00.000Z", promotedBy: alice@example.com, metricsAtPromotion: {auc: 0.79, accuracy: 0.83}}, members: [{modelId: model_001, key: propensity-credit-card, name: Credit Card Propensity, modelType: bayesian, registryStatus: champion}], history: [{at: "2026-04-22T10:00:00.000Z", change: transition, modelId: model_001, modelKey: propensity-credit-card, previousStatus: challenger, newStatus: champion, actor: alice@example.com}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/experiments:
    get:
      operationId: listExperiments
      tags: [experiments]
      x-role: viewer
      summary: List the experiments
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ExperimentList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createExperiment
      tags: [experiments]
      x-role: editor
      summary: Make an experiment
      description: |
        A draft, or with `status: active` one that assigns at once. The champion's and the challengers' shares add up to 100 exactly, with two
        decimals at most. The models are there, each once. A family has one active experiment at most, and its champion is the family's where it has one: else 409.
        A tenant may have 1000 experiments, 50 of them active (409).
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ExperimentCreate"}
            example: {key: cards-q2, name: Cards Q2, status: active, championModelId: model_001, trafficSplit: {championPct: 80}, challengers: [{modelId: model_002, trafficPct: 20}]}
      responses:
        "201":
          description: the experiment
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Experiment"}
              example: {id: exp_01, key: cards-q2, name: Cards Q2, description: "", status: active, championModelId: model_001, trafficSplit: {championPct: 80}, challengers: [{modelId: model_002, trafficPct: 20}], holdoutPercent: 0, autoPromote: false, promoteThreshold: 0.02, promoteAfterDays: 14, family: cards, startedAt: "2026-04-22T10:00:00.000Z", endedAt: null, promotion: null, createdAt: "2026-04-22T10:00:00.000Z", updatedAt: "2026-04-22T10:00:00.000Z"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/experiments/{id}:
    get:
      operationId: getExperiment
      tags: [experiments]
      x-role: viewer
      summary: Get an experiment
      parameters:
        - {$ref: "#/components/parameters/ExperimentID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the experiment
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Experiment"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      operationId: updateExperiment
      tags: [experiments]
      x-role: editor
      summary: Change an experiment
      description: |
        What is not given stays. The status goes draft → active or archived, active → paused or completed, paused → active or completed,
        completed → archived; any other is 400 with the reason `invalid_transition`. From its start on an experiment keeps its champion, from its end
        on everything but name, description and status: else 409. When the split changes, customers who were assigned keep their variant for 30 days.
      parameters:
        - {$ref: "#/components/parameters/ExperimentID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ExperimentUpdate"}
            example: {trafficSplit: {championPct: 50}, challengers: [{modelId: model_002, trafficPct: 50}]}
      responses:
        "200":
          description: the experiment
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Experiment"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteExperiment
      tags: [experiments]
      x-role: editor
      summary: Delete an experiment
      description: |
        An active one is 409.
      parameters:
        - {$ref: "#/components/parameters/ExperimentID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/experiments/{id}/assignment:
    get:
      operationId: getAssignment
      tags: [experiments]
      x-role: viewer
      summary: Which variant a customer gets
      description: |
        The same on every node. Who was asked for counts as assigned. 409 while the experiment is not active.
      parameters:
        - {$ref: "#/components/parameters/ExperimentID"}
        - {$ref: "#/components/parameters/AssignedCustomer"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the assignment
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Assignment"}
              example: {experimentId: exp_01, customerId: CUST001, variant: __champion__, modelId: model_001, bucket: 4711}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/experiments/{id}/results:
    get:
      operationId: getExperimentResults
      tags: [experiments]
      x-role: viewer
      summary: Get the results of an experiment
      description: |
        A sample is a decision with its first labelled outcome (positive or negative by its type) that happened since the start and was recorded while the experiment was
        active. Where a model of the family learns from silence, decisions count when their reward window is over, and the answered ones are `open` until then. An outcome belongs to the variant whose model it names in `modelId`, else to the one that its customer has. The champion is the base of
        the comparison. `srm` checks the split on the customers who were assigned, `answers` on the samples. `shadow` is of the node that answers, since it knows the experiment
        as active: scores of the same requests by all models, which no client was given.
      parameters:
        - {$ref: "#/components/parameters/ExperimentID"}
        - {name: by, in: query, description: day adds the figures of each day, schema: {type: string, enum: [day]}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the results
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ExperimentResults"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/families/{family}/decision-log:
    get:
      operationId: getFamilyDecisionLog
      tags: [decisions]
      x-role: viewer
      summary: Which decisions are logged of a family
      description: What holds for the family's models without a setting of their own.
      parameters:
        - {$ref: "#/components/parameters/FamilyName"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: what is logged
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DecisionLog"}
              example: {enabled: true, samplePct: 10, format: ndjson, features: true, updatedAt: "2026-03-14T06:00:00.000Z", source: family}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      operationId: setFamilyDecisionLog
      tags: [decisions]
      x-role: editor
      summary: Log the decisions of a family
      description: |
        Every node writes the decisions that it serves, and the outcomes it acknowledges that name them, to files of its own, off the response
        path. Whether a decision is in the sample depends on its decisionId alone. What is not given has its default.
      parameters:
        - {$ref: "#/components/parameters/FamilyName"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DecisionLogSetting"}
            example: {enabled: true, samplePct: 10}
      responses:
        "200":
          description: what is logged
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DecisionLog"}
              example: {enabled: true, samplePct: 10, format: ndjson, features: true, updatedAt: "2026-03-14T06:00:00.000Z", source: family}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteFamilyDecisionLog
      tags: [decisions]
      x-role: editor
      summary: Take the setting of a family away
      description: Its models without a setting of their own are not logged then. Files stay.
      parameters:
        - {$ref: "#/components/parameters/FamilyName"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: taken away
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/families/{family}/score:
    post:
      operationId: scoreFamily
      tags: [scoring]
      x-role: service or viewer
      summary: Score one customer by a family's champion
      description: |
        What the champion's own route answers, with its `modelId`. With an active experiment of the family and a `customerId`, the model of the
        customer's variant scores, and the answer names `variant` and `experimentId` too; the champion answers for
        a challenger that cannot score, and then they are not there. 404 while there is neither a champion nor an experiment.
      parameters:
        - {$ref: "#/components/parameters/FamilyName"}
        - {$ref: "#/components/parameters/Explain"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ScoreRequest"}
            example: {attributes: {credit_score: 760, income: 95000, age: 38, segment: Gold}}
      responses:
        "200":
          description: the score
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FamilyScore"}
              example: {modelId: model_001, score: 0.73, confidence: 0.91, explanations: [{field: credit_score, contribution: 0.42}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/families/{family}/score-offer-set:
    post:
      operationId: rankForFamily
      tags: [scoring]
      x-role: service or viewer
      summary: Rank offers for one customer by a family's champion
      description: |
        What the champion's own route answers. With an active experiment of the family and a `customerId`, the model of the customer's variant
        ranks, and the answer names `variant` and `experimentId`; the champion answers for a challenger that cannot, and then they are
        not there. 404 while there is neither a champion nor an experiment.
      parameters:
        - {$ref: "#/components/parameters/FamilyName"}
        - {$ref: "#/components/parameters/ExplainOffers"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
        - {$ref: "#/components/parameters/RankingKey"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/OfferSetRequest"}
            example: {customerId: CUST001, customerAttributes: {income: 95000}, offers: [{id: offer_001, attributes: {fee: 95}}, {id: offer_002}]}
      responses:
        "200":
          description: the ranking
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FamilyRanking"}
              example: {modelId: model_001, modelKey: propensity-credit-card, modelType: bayesian, customerId: CUST001, decisionId: dec_0gtxr03b4enmdffxqg4qxn4a, count: 2, scores: [{offerId: offer_001, score: 0.87}, {offerId: offer_002, score: 0.65}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/score:
    post:
      operationId: score
      tags: [scoring]
      x-role: service or viewer
      summary: Score one customer
      description: |
        A `thompson_bandit` or an `epsilon_greedy` without `offerId` chooses: the answer names the offer and the probability with which it was chosen.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Explain"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ScoreRequest"}
            example: {attributes: {credit_score: 760, income: 95000, age: 38, segment: Gold}}
      responses:
        "200":
          description: the score
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Score"}
              example: {score: 0.73, confidence: 0.91, explanations: [{field: credit_score, contribution: 0.42}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/score-offer-set:
    post:
      operationId: scoreOfferSet
      tags: [scoring]
      x-role: service or viewer
      summary: Rank offers for one customer
      description: |
        An offer's attributes win over the context, this over the customer's attributes. The order of the answer is the ranking; ties keep the order of the request.
        An outcome need only name the `decisionId`, see `respond`. An answer of more than 64 MiB is refused with 413: ask for fewer offers, or without explanations.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/ExplainOffers"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
        - {$ref: "#/components/parameters/RankingKey"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/OfferSetRequest"}
            example: {customerId: CUST001, customerAttributes: {income: 95000}, offers: [{id: offer_001, name: Credit Card Premium, attributes: {fee: 95}}, {id: offer_002}]}
      responses:
        "200":
          description: the ranking
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ranking"}
              example: {modelId: model_001, modelKey: propensity-credit-card, modelType: bayesian, customerId: CUST001, decisionId: dec_0gtxr03b4enmdffxqg4qxn4a, count: 2, scores: [{offerId: offer_001, offerName: Credit Card Premium, score: 0.87, interactionFeatures: {impressions: 5, positives: 3, negatives: 1, positiveRate: 0.6, lastContactAt: "2026-03-14T06:00:00.000Z"}}, {offerId: offer_002, score: 0.65}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/score-batch:
    post:
      operationId: scoreBatch
      tags: [scoring]
      x-role: service or viewer
      summary: Score many customers
      description: |
        A JSON body holds up to 10 000 rows and 8 MiB, and its answer up to 64 MiB (413 beyond that). A batch that is not scored after 30 seconds is 413 too; an external_endpoint gives its fallback for the rest. As `application/x-ndjson` rows and results are streamed, one line for each line, without a bound on their number: read the answer while sending. A line that is not valid, or of more than 1 MiB, gets an error object in its place. If the node has no memory for a long line or a large result, an error object ends the stream: send the rows from its `index` on again.

        The scores do not count in the model's monitoring, unless `served=true` says that customers are served by them.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {name: explain, in: query, description: each result with its explanations, schema: {type: boolean, default: false}}
        - {name: served, in: query, description: the scores serve customers now and count in the monitoring, schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BatchRequest"}
            example: {rows: [{customerId: CUST001, attributes: {income: 95000}}, {attributes: {income: 20000}}]}
          application/x-ndjson:
            schema: {type: string, description: "one row per line"}
            example: "{\"customerId\":\"CUST001\",\"attributes\":{\"income\":95000}}\n"
      responses:
        "200":
          description: the results, in order
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BatchResult"}
            application/x-ndjson:
              schema: {type: string, description: "one result per line"}
              example: "{\"index\":0,\"customerId\":\"CUST001\",\"score\":0.73}\n"
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/algorithm-models/{id}/train:
    post:
      operationId: train
      tags: [training]
      x-role: editor
      summary: Train a model
      description: |
        Fewer than 50 interactions in the tenant, or labels of one class only, are 422. So is `source: lake` on a node without a lake. An external_endpoint cannot be trained: 400.
        A model that is being trained already is 409. A model that was changed meanwhile is 409 and stays as it is. A trained model is `active`.
      parameters:
        - {$ref: "#/components/parameters/ModelID"}
        - {$ref: "#/components/parameters/Async"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TrainingData"}
            example: {source: lake, from: "2026-01-01", to: "2026-06-30"}
      responses:
        "200":
          description: the trained model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Model"}
        "202":
          description: the job, with async=true
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/jobs:
    get:
      operationId: listJobs
      tags: [training]
      x-role: viewer
      summary: List the jobs
      description: The jobs of all nodes that answer, the newest first. A node remembers 1000 that have ended, and forgets all when it restarts.
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/jobs/{id}:
    get:
      operationId: getJob
      tags: [training]
      x-role: viewer
      summary: Follow a job
      description: Whichever node runs it. While a node does not answer, a job that no other one knows is 503, not 404. One that has succeeded comes with X-Applied-Index, as a write does.
      parameters:
        - {$ref: "#/components/parameters/JobID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the job
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: cancelJob
      tags: [training]
      x-role: editor
      summary: Cancel a job
      description: The answer does not wait for the training to stop, so its status may still be `running`.
      parameters:
        - {$ref: "#/components/parameters/JobID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "200":
          description: the job
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/respond:
    post:
      operationId: respond
      tags: [outcomes]
      x-role: service or editor
      summary: Record an outcome
      description: |
        The answer comes when a quorum has the outcome on disk. The same idempotency key again returns the first answer with 200 and `duplicate`; with other content it is 409.
        An outcome that names the `decisionId` of a `score-offer-set` needs nothing else. A decision that no node remembers is 404 with the reason `decision_unknown` unless the outcome brings its `customerId`. While the node that decided does not answer, it is 503 with the reason `decision_away` instead: try again. Where decisions of several families have the id and fit the outcome, the one that the same key asked for is taken. Otherwise it is 409 with the reason `decision_ambiguous`: send `modelId`. The first outcome that labels a decision is its label; later ones are recorded and not learned, also those for another offer. So report a closed offer with a neutral outcome if the customer may still accept another.
        An outcome with too many attributes for the models that learn from it, or score it for `blend`, is 413 with the reason `outcome_too_wide`.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Outcome"}
            example: {customerId: CUST001, offerId: offer_001, channelId: email, outcome: click, idempotencyKey: 3c1f-1}
      responses:
        "201":
          description: recorded
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Recorded"}
              example: {interactionId: int_00000000000400000000000, customerId: CUST001, offerId: offer_001, channelId: email, categoryId: null, outcome: click, classification: positive, status: recorded, timestamp: "2026-03-14T06:00:00.000Z"}
        "200":
          description: a repetition of what was recorded before
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Recorded"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/capture:
    post:
      operationId: capture
      tags: [outcomes]
      x-role: service or editor
      summary: Record an outcome (the same as respond)
      description: |
        The answer comes when a quorum has the outcome on disk. The same idempotency key again returns the first answer with 200 and `duplicate`; with other content it is 409.
        An outcome that names the `decisionId` of a `score-offer-set` needs nothing else. A decision that no node remembers is 404 with the reason `decision_unknown` unless the outcome brings its `customerId`. While the node that decided does not answer, it is 503 with the reason `decision_away` instead: try again. Where decisions of several families have the id and fit the outcome, the one that the same key asked for is taken. Otherwise it is 409 with the reason `decision_ambiguous`: send `modelId`. The first outcome that labels a decision is its label; later ones are recorded and not learned, also those for another offer. So report a closed offer with a neutral outcome if the customer may still accept another.
        An outcome with too many attributes for the models that learn from it, or score it for `blend`, is 413 with the reason `outcome_too_wide`.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Outcome"}
            example: {customerId: CUST001, offerId: offer_001, channelId: email, outcome: click, idempotencyKey: 3c1f-1}
      responses:
        "201":
          description: recorded
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Recorded"}
              example: {interactionId: int_00000000000400000000000, customerId: CUST001, offerId: offer_001, channelId: email, categoryId: null, outcome: click, classification: positive, status: recorded, timestamp: "2026-03-14T06:00:00.000Z"}
        "200":
          description: a repetition of what was recorded before
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Recorded"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/respond/bulk:
    post:
      operationId: respondBulk
      tags: [outcomes]
      x-role: service or editor
      summary: Record many outcomes, in order
      description: |
        Each outcome is recorded by itself; what is wrong with one is an entry of `errors`. A duplicate is neither a success nor a failure.
        The body may also be an array of outcomes, or one outcome a line (`application/x-ndjson`), as collectors of events send them. A line that is not JSON is an entry of `errors`, too.
      parameters:
        - {name: partial, in: query, description: "with false the answer is 504 if an outcome failed that another try may record. For senders that read only the status; the outcomes need idempotency keys", schema: {type: boolean, default: true}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BulkOutcomes"}
            example: {outcomes: [{customerId: CUST001, offerId: offer_001, outcome: click}, {customerId: CUST002, outcome: nonsense}]}
          application/x-ndjson:
            schema: {type: string, description: "an Outcome a line, at most 1000"}
      responses:
        "200":
          description: at least one was recorded or a duplicate
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BulkResult"}
              example: {processed: 2, succeeded: 1, failed: 1, duplicates: 0, errors: [{index: 1, error: {code: BAD_REQUEST, message: "outcomes[1].outcome: want the key of an outcome type, got \"nonsense\""}}]}
        "422":
          description: all failed
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BulkResult"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/interaction-history:
    get:
      operationId: listInteractions
      tags: [outcomes]
      x-role: viewer
      summary: List recorded outcomes
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {name: customerId, in: query, description: only this customer, schema: {type: string, maxLength: 255}}
        - {name: offerId, in: query, description: only this offer, schema: {type: string, maxLength: 255}}
        - {name: type, in: query, description: only outcomes of this type, schema: {type: string, maxLength: 255}}
        - {name: importId, in: query, description: only outcomes of this import, schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: "a part of the list, with fewer than `limit` if they take over 2 MiB or the filter matches few: go on while `hasMore`; total is null where counting would need a scan"
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/InteractionList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/interaction-summaries:
    get:
      operationId: listSummaries
      tags: [outcomes]
      x-role: viewer
      summary: What one customer did with each offer
      parameters:
        - {name: customerId, in: query, required: true, description: the customer, schema: {type: string, minLength: 1, maxLength: 255}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the summaries
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Summaries"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/imports/{id}:
    get:
      operationId: getImport
      tags: [outcomes]
      x-role: service or editor
      summary: Whether an import can be sent again
      description: |
        Idempotency keys last 24 hours at most. After that, outcomes that are sent again count twice. Ask here before you send an import:
        404 says that the history has no outcomes with this `importId`. Every key that may record outcomes may ask.
      parameters:
        - {name: id, in: path, required: true, description: the `importId` that the outcomes were sent with, schema: {type: string, minLength: 1, maxLength: 255}}
        - {name: importId, in: query, description: "the id where the path has `-` in its place: for one with a slash, a backslash or a control character, and for `.` and `..`", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the import has outcomes
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ImportStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: undoImport
      tags: [outcomes]
      x-role: admin
      summary: Undo an import
      description: |
        Takes the outcomes with this `importId` back: out of the history, the summaries of their customers, the decision log and every later export and training,
        on every node. They can then be sent again, with the same idempotency keys. One request takes back about 50 000 outcomes, the oldest first; with
        `complete: false` there are more, and the same request goes on. So does one that follows a failure; no outcome is taken back twice. 404 says that none is left.
        What models learned stays until they are trained again or reset: `modelsToTrain` names them. The evidence of `ladder` and `blend` loses the import at once,
        if it is one of the model's last 32. The results of experiments and the monitoring stay as they are.
        The audit log has the request.
      parameters:
        - {name: id, in: path, required: true, description: the `importId` that the outcomes were sent with, schema: {type: string, minLength: 1, maxLength: 255}}
        - {name: importId, in: query, description: "the id where the path has `-` in its place: for one with a slash, a backslash or a control character, and for `.` and `..`", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "200":
          description: outcomes were taken back
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UndoneImport"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/customers/{id}:
    delete:
      operationId: eraseCustomer
      tags: [outcomes]
      x-role: admin
      summary: Erase a customer
      description: |
        Removes the customer from the history, the summaries and the decision log, and so from every later export, on every node.
        Optimizations forget the visitor with this `anonymous_id`. Nothing is shown
        from the answer on; their files follow in the background. The replicated log has the customer for longer: see "Erasing a customer" in docs/operations.md. The audit log has an entry with a keyed hash in place of the id. What models learned from many
        customers stays: train them again to learn without this one. Backups, and what was exported before, are yours to erase. An unknown customer gets the same answer.
      parameters:
        - {name: id, in: path, required: true, description: the customer's id, schema: {type: string, minLength: 1, maxLength: 255}}
        - {name: customerId, in: query, description: "the id where the path has `-` in its place: for one with a slash, a backslash or a control character, and for `.` and `..`", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: erased
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/events:
    get:
      operationId: events
      tags: [events]
      x-role: viewer
      summary: What happened to the tenant's models, as a stream or page by page
      description: |
        Every node has the same events under the same ids, so a stream goes on at any of them. The newest 10 000 of a tenant are kept, of 8 MiB at
        most. A stream that is to go on behind what is not kept any more begins with an event `reset`; a page says `missed`. A heartbeat comes
        every 15 seconds, with the id of how far the stream is. A stream ends with a comment that says why: it fell 1 000 events behind, its key does not hold
        any more, the node stops or is not ready. A node has `--max-event-streams` of them, a tenant a quarter of that.
      parameters:
        - {name: format, in: query, description: a stream of server-sent events or a page of JSON, schema: {type: string, enum: [sse, json], default: sse}}
        - {name: types, in: query, description: "only these types: names with commas between, or groups of them such as registry.*", schema: {type: string, maxLength: 2048}}
        - {name: after, in: query, description: "begin behind this event; or oldest (what a page does by default), latest (a stream), or recent: so that a page ends with the newest event", schema: {type: string, maxLength: 255}}
        - {name: Last-Event-ID, in: header, description: "like after, and before it: a stream that connects again sends it", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the events, oldest first
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            text/event-stream:
              schema: {type: string}
            application/json:
              schema: {$ref: "#/components/schemas/EventPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/webhooks:
    get:
      operationId: listWebhooks
      tags: [events]
      x-role: admin
      summary: List the webhooks
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WebhookList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createWebhook
      tags: [events]
      x-role: admin
      summary: Make a webhook
      description: |
        The leader sends each event to the URL in a POST, signed as Standard Webhooks 1.0 describes, with the headers `webhook-id`, `webhook-timestamp` and
        `webhook-signature`, in the order of the events and at least once: the `webhook-id` tells a repetition. A status of 2xx takes the message; anything
        else, and no answer within 15 seconds, has it sent again after 5 s, 30 s, 5 min, 30 min, 1 h, 2 h, then every 4 h, each ± 20 %, or later where
        `Retry-After` asks for it. 410 disables the webhook, and so do 5 days of failures. What the URL may be is the operator's to say, as for external models.
        A tenant may have 20 webhooks.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/WebhookCreate"}
      responses:
        "201":
          description: the webhook with its secret, which is shown this once
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WebhookWithSecret"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/webhooks/{id}:
    get:
      operationId: getWebhook
      tags: [events]
      x-role: admin
      summary: Get a webhook
      parameters:
        - {$ref: "#/components/parameters/WebhookID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the webhook
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Webhook"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      operationId: updateWebhook
      tags: [events]
      x-role: admin
      summary: Change a webhook
      description: |
        What is not given stays. Whatever it failed with is forgotten, and it is tried again at once. A webhook that is enabled again goes on where it
        stopped: it gets what happened meanwhile, as far as that is kept.
      parameters:
        - {$ref: "#/components/parameters/WebhookID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/WebhookUpdate"}
            example: {enabled: true}
      responses:
        "200":
          description: the webhook
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Webhook"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteWebhook
      tags: [events]
      x-role: admin
      summary: Delete a webhook
      parameters:
        - {$ref: "#/components/parameters/WebhookID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: it is deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/webhooks/{id}/rotate-secret:
    post:
      operationId: rotateWebhookSecret
      tags: [events]
      x-role: admin
      summary: Give a webhook another secret
      description: |
        For `overlapSeconds`, 24 hours by default, messages are signed with both secrets, the new one first. 0 ends the one before at once.
      parameters:
        - {$ref: "#/components/parameters/WebhookID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RotateSecret"}
      responses:
        "200":
          description: the webhook with its new secret, which is shown this once
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WebhookWithSecret"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/webhooks/{id}/test:
    post:
      operationId: testWebhook
      tags: [events]
      x-role: admin
      summary: Send a webhook a message now
      description: |
        An event `webhook.test`, sent once by this node, whether the webhook is enabled or not. It changes nothing.
      parameters:
        - {$ref: "#/components/parameters/WebhookID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        content:
          application/json:
            schema: {type: object, additionalProperties: true}
      responses:
        "200":
          description: the result
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WebhookTest"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/outcome-types:
    get:
      operationId: listOutcomeTypes
      tags: [outcomes]
      x-role: viewer
      summary: List the outcome types
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OutcomeTypeList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createOutcomeType
      tags: [outcomes]
      x-role: editor
      summary: Create an outcome type
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/OutcomeTypeCreate"}
            example: {key: applied, name: Applied, classification: positive, category: response}
      responses:
        "201":
          description: the outcome type
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OutcomeType"}
              example: {key: applied, name: Applied, classification: positive, category: response, isSystem: false}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/outcome-types/{key}:
    put:
      operationId: updateOutcomeType
      tags: [outcomes]
      x-role: editor
      summary: Change an outcome type
      description: Of a system type only the name can be changed; anything else is 409.
      parameters:
        - {$ref: "#/components/parameters/OutcomeKey"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/OutcomeTypeUpdate"}
            example: {name: Applied online}
      responses:
        "200":
          description: the outcome type
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OutcomeType"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
    delete:
      operationId: deleteOutcomeType
      tags: [outcomes]
      x-role: editor
      summary: Delete an outcome type that is not a system one
      parameters:
        - {$ref: "#/components/parameters/OutcomeKey"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/me:
    get:
      operationId: identity
      tags: [administration]
      x-role: service or viewer
      summary: Who the key is, and which node answers
      description: Any valid key may ask. A client learns from it what it may show and do.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the key, its tenant, and the node
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Identity"}
              example: {tenantId: acme, tenantName: Acme Bank, role: editor, keyName: console, expiresAt: null, sandbox: false, node: n1, version: v1.4.0}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/api-keys:
    get:
      operationId: listKeys
      tags: [administration]
      x-role: admin
      summary: List the keys, without their secrets
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createKey
      tags: [administration]
      x-role: admin
      summary: Create a key
      description: |
        The answer is the only place where the key itself is ever shown. Applications get the role service.
        A key expires at the latest with the key that makes it: see `expiresAt` in the answer.
        A tenant may have 10 000 keys, a sandbox 100; another is 409.
        The fields `family`, `optimization`, `scope`, `scopes`, `expires`, `expires_at` and `expiresIn` are 400: if they were ignored, the key would have no limit.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/KeyCreate"}
            example: {name: web shop, role: service}
      responses:
        "201":
          description: the key with its secret
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NewKey"}
              example: {id: key_1, name: web shop, role: service, prefix: prk_shop_K4cQ9, createdAt: "2026-03-14T06:00:00.000Z", expiresAt: null, key: prk_shop_K4cQ9SECRET}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/api-keys/{id}:
    delete:
      operationId: revokeKey
      tags: [administration]
      x-role: admin
      summary: Revoke a key
      description: The keys and the webhooks that it made go on. The header `Link` says where they are listed.
      parameters:
        - {$ref: "#/components/parameters/KeyID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: revoked
          headers:
            Link: {description: 'what the key made: `</api/v1/api-keys/{id}/made>; rel="related"`', schema: {type: string}}
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/api-keys/{id}/made:
    get:
      operationId: listMadeByKey
      tags: [administration]
      x-role: admin
      summary: The keys and webhooks that a key made, and that still exist
      description: |
        Also of a key that is revoked or has expired. It includes what those keys made in turn, and the webhooks that one of them changed.
        It reads the tenant's whole audit log.
      parameters:
        - {$ref: "#/components/parameters/KeyID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: oldest first
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MadeByKey"}
              example: {keys: [{id: key_2, name: web shop, action: create, keyId: key_1, at: "2026-03-14T06:00:00.000Z"}], webhooks: [], complete: true}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/sandboxes:
    get:
      operationId: listSandboxes
      tags: [administration]
      x-role: editor
      summary: List the sandboxes of the tenant
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TenantList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createSandbox
      tags: [administration]
      x-role: editor
      summary: Make a tenant to try things out in
      description: |
        It is empty and a tenant of its own: outcomes in it teach no model of this tenant. The key in the answer is an admin's key to it, and is shown this once. After 24 hours it is
        deleted with all that it has. It ends sooner, with all its keys, when the key that made it expires or is revoked. A tenant may have 20; a sandbox has none.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        content:
          application/json:
            schema: {type: object, additionalProperties: true}
      responses:
        "201":
          description: the sandbox and its key
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Sandbox"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/sandboxes/{id}:
    delete:
      operationId: deleteSandbox
      tags: [administration]
      x-role: editor
      summary: Delete a sandbox with all that it has
      description: The tenant that made it may, and its own admin. A repetition is 404, also with the same idempotency key.
      parameters:
        - {$ref: "#/components/parameters/TenantID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/tenants:
    get:
      operationId: listTenants
      tags: [administration]
      x-role: operator
      summary: List the tenants
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TenantList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      operationId: createTenant
      tags: [administration]
      x-role: operator
      summary: Create a tenant
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TenantCreate"}
            example: {id: acme, name: Acme}
      responses:
        "201":
          description: the tenant
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TenantInfo"}
              example: {id: acme, name: Acme, createdAt: "2026-03-14T06:00:00.000Z"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/tenants/{id}:
    delete:
      operationId: deleteTenant
      tags: [administration]
      x-role: operator
      summary: Delete a tenant and everything it has
      parameters:
        - {$ref: "#/components/parameters/TenantID"}
        - {name: attempt, in: query, description: "delete it only if it is `arriving`, `entering` or `left` in this attempt of a move; 409 otherwise", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: deleted
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/tenants/{id}/move:
    post:
      operationId: moveTenant
      tags: [administration]
      x-role: operator
      summary: Say where a tenant is that moves to another cluster
      description: |
        A step of `praetor tenants move`; `docs/cells.md` has their order. While a tenant is `leaving`, `left` or `entering`, its writes are
        answered 503 with the reason `tenant_moves`, and scores go on. `copying` and `leaving` end by themselves after the lease.
        `home` ends a move, in either cluster. `entering` is answered 409 with the reason `drops_too_much` if lower limits would drop more of the tenant than `--max-drop`.
      parameters:
        - {$ref: "#/components/parameters/TenantID"}
        - {name: attempt, in: query, description: "names one attempt to move the tenant. `copying` begins it in the old cluster. `arriving` needs it, and makes the tenant in the new one. Other steps get 409 unless it is the tenant's", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TenantMove"}
            example: {place: leaving, leaseSeconds: 60}
      responses:
        "200":
          description: the tenant
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TenantInfo"}
              example: {id: shop, name: Shop, createdAt: "2026-03-14T06:00:00.000Z", place: leaving, until: "2026-12-24T08:01:00.000Z"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/tenants/{id}/export:
    get:
      operationId: exportTenant
      tags: [administration]
      x-role: operator
      summary: Read a tenant that moves, in pieces
      description: |
        Each piece comes after its length, 4 bytes, big endian; a length of 0 is the end. Send each as it is to the `import` of the other
        cluster, with the same `of`. All but decisions begin with the position that `after` takes, a varint. The last piece of decisions says
        which nodes lost theirs or did not answer, if any.
      parameters:
        - {$ref: "#/components/parameters/TenantID"}
        - {name: of, in: query, description: "everything, only interactions, or the decisions that wait for outcomes", schema: {type: string, enum: [all, interactions, decisions], default: all}}
        - {name: after, in: query, description: leave out interactions up to this position, schema: {type: integer, format: int64, minimum: 0}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the pieces
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/tenants/{id}/import:
    post:
      operationId: importTenant
      tags: [administration]
      x-role: operator
      summary: Take a piece of a tenant that moves here
      description: |
        `move` to `arriving`, or the first piece without an `attempt`, makes a tenant that is `arriving`: nobody can use it. When all are there, `move` to `entering` makes it what it was in the
        other cluster. Delete it to give up. A piece may be sent again. It may have 64 MiB.
      parameters:
        - {$ref: "#/components/parameters/TenantID"}
        - {name: attempt, in: query, description: "take the piece only if the tenant is `arriving` in this attempt; 409 otherwise", schema: {type: string, maxLength: 255}}
        - {name: of, in: query, description: what the piece was exported as, schema: {type: string, enum: [all, decisions], default: all}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: taken; the piece says that decisions were lost during the move, and that was not known here
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MoveLosses"}
              example: {lostDecisions: [{nodeId: n2, openAt: "2026-12-24T08:00:00.000Z"}]}
        "204":
          description: taken
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/audit-logs:
    get:
      operationId: listAuditLogs
      tags: [administration]
      x-role: admin
      summary: What was changed, by whom, newest first
      description: |
        Every change leaves an entry, written in the same replicated step as the change. before and after have the members that differ, as the
        API shows them, so without secrets; a member of more than 32 KiB is shown by its length and hash. The operator who names no tenant
        gets the log of what is no tenant's: tenants and settings.
      parameters:
        - {name: entityType, in: query, description: "entries about this kind of thing: algorithmModel, apiKey, outcomeType, tenant, settings, alert and so on", schema: {type: string, maxLength: 255}}
        - {name: entityId, in: query, description: entries about this one, schema: {type: string, maxLength: 255}}
        - {name: action, in: query, description: entries of this action, schema: {type: string, maxLength: 255}}
        - {name: page, in: query, description: number of the page, schema: {type: integer, minimum: 1, maximum: 1000000000, default: 1}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: a page of entries
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuditLog"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/audit-logs/verify:
    get:
      operationId: verifyAuditLogs
      tags: [administration]
      x-role: admin
      summary: Whether the audit log is as it was written
      description: |
        Reads every entry that is kept, at tens of microseconds each: a full log takes a minute. An entry that was changed, removed or inserted is named; entries that are
        missing at the end leave intact false without a name. Package `internal/audit` describes the canonical form that is hashed.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: what was found
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuditVerification"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/audit-logs/export:
    get:
      operationId: exportAuditLogs
      tags: [administration]
      x-role: admin
      summary: The whole audit log, oldest first
      description: |
        A stream: an answer that is cut off is not complete. To verify a chain NDJSON is the one to take; in CSV a text that a spreadsheet
        would take for a formula has an apostrophe in front.
      parameters:
        - {name: format, in: query, description: what to answer with, schema: {type: string, enum: [ndjson, csv], default: ndjson}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the entries, one in a line
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/x-ndjson:
              schema: {type: string, format: binary}
            text/csv:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/cluster:
    get:
      operationId: clusterStatus
      tags: [administration]
      x-role: admin
      summary: The cluster as its members describe themselves
      description: The key of a sandbox is refused (403).
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: members, leader and indexes
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/cluster/join:
    post:
      operationId: joinNode
      tags: [administration]
      x-role: operator
      summary: Make a running node a member
      description: |
        The node must answer at its address under its id, with an empty data directory or this cluster's. It gets its vote when it has
        caught up; voter false leaves it without. A node that was started with --join asks for this by itself.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/JoinRequest"}
            example: {id: n4, address: 10.0.0.4:7080}
      responses:
        "200":
          description: the cluster after the change
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/cluster/remove:
    post:
      operationId: removeNode
      tags: [administration]
      x-role: operator
      summary: Take a node out of the cluster
      description: |
        Its data cannot come back; its id can, with an empty data directory. A leader steps down first. A voter that runs is not removed (503) unless most
        of the other voters are ready.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NodeRequest"}
            example: {id: n3}
      responses:
        "200":
          description: the cluster after the change
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/cluster/transfer:
    post:
      operationId: transferLeadership
      tags: [administration]
      x-role: operator
      summary: Hand the leadership to another voter
      description: |
        To the one with the id, or else to the most current one. A voter that is down, not ready or behind is refused with 503 and the reason `cannot_lead`.
        The node has tried for 1.5 seconds by then.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TransferRequest"}
            example: {id: n2}
      responses:
        "200":
          description: the cluster after the change
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v1/cluster/backup:
    get:
      operationId: backup
      tags: [administration]
      x-role: operator
      summary: Everything that this node has applied, as one file
      description: |
        A snapshot taken now, with checksums; `praetor snapshot restore` founds a cluster from it. X-Applied-Index is the last log entry in
        it. It has every write that was acknowledged before, unless X-Stale is true: the node knew no leader. It holds the hashes of keys and the secrets of configurations: keep it like the data.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the backup
          headers:
            X-Stale: {$ref: "#/components/headers/Stale"}
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/cluster/snapshot:
    post:
      operationId: takeSnapshot
      tags: [administration]
      x-role: operator
      summary: Take a snapshot of this node now
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Empty"}
      responses:
        "200":
          description: taken; it holds the log up to this index or further
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Snapshot"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /api/v1/cluster/digest:
    post:
      operationId: takeDigest
      tags: [administration]
      x-role: operator
      summary: Fingerprint everything learned, at a place in the log that it makes
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Empty"}
      responses:
        "200":
          description: the digest of every model of every tenant as of the index; equal on every node at the same index
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Digest"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/PayloadTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/RateLimited"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Indeterminate"}
  /api/v2/optimizations:
    get:
      operationId: listOptimizations
      tags: [optimizations]
      x-role: viewer
      summary: List the optimizations
      description: |
        In descending order. Archived ones only with `include_archived=true`.
      parameters:
        - {$ref: "#/components/parameters/V2Limit"}
        - {$ref: "#/components/parameters/V2Offset"}
        - {$ref: "#/components/parameters/V2OrderBy"}
        - {$ref: "#/components/parameters/V2IncludeArchived"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: a part of the list
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2OptimizationList"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    post:
      operationId: createOptimization
      tags: [optimizations]
      x-role: editor
      summary: Make an optimization with its model
      description: |
        The variants are all combinations of the design factors' levels, numbered from 1, the last factor fastest; at most 10 000. The first
        level of every factor is the baseline, which the held-out visitors get. Excluded combinations keep their numbers and are never served.
        A `cmab` may have 3000 parameters of levels and their pairs (400). An organization may have 1000 optimizations, archived ones included (409).
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2OptimizationCreate"}
            example: {name: Signup page, model_type: cmab, training_data_config: {design_factors: [{name: headline, dtype: str, levels: [short, long]}, {name: badge, dtype: bool, levels: [false, true]}], context_factors: [{name: device, dtype: str, levels: [desktop, mobile]}], reward: {name: signup, type: bool}, attribution: {type: last_touch, conversion_window_hours: 24}}, holdout_percentage: 10, auto_train: {every_observations: 1000}}
      responses:
        "201":
          description: the optimization
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Optimization"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/optimizations/{id}:
    get:
      operationId: getOptimization
      tags: [optimizations]
      x-role: viewer
      summary: Read an optimization
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the optimization
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Optimization"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    patch:
      operationId: updateOptimization
      tags: [optimizations]
      x-role: editor
      summary: Change an optimization
      description: |
        Of a `completed` optimization everyone gets the winner of their context; an `archived` one serves nothing (409) until it is `live` again.
        Completing is 409 if there are observations and the model was never trained. Its answer has `winner`, with a `warning` if that is not shown to be best.
        Another `model_type`, `training_data_config` or `excluded_combinations` is 400.
        A limited key cannot give it the name of a family or an optimization that the key may not use (403).
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2OptimizationPatch"}
            example: {status: completed}
      responses:
        "200":
          description: the optimization
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Optimization"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/optimizations/{id}/models:
    post:
      operationId: createOptimizationModel
      tags: [optimizations]
      x-role: editor
      summary: Make a new model after the old one was deleted
      description: |
        What was observed stays; train the new model to learn from it. While the optimization has a model, or is `completed`, this is 409.
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Empty"}
      responses:
        "201":
          description: the model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ModelDetail"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/optimizations/{id}/visitors:
    delete:
      operationId: forgetVisitors
      tags: [optimizations]
      x-role: admin
      summary: Free the memory of an optimization's visitors
      description: |
        The counts and the model stay. The visitors lose their variants, and later rewards are not credited to their earlier exposures.
        So do this one conversion window after the optimization was completed or archived.
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204":
          description: no visitor is remembered
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/optimizations/{id}/results:
    get:
      operationId: optimizationResults
      tags: [optimizations]
      x-role: viewer
      summary: Get the results of an optimization so far
      description: |
        Exposures and conversions up to the latest event. An exposure younger than the conversion window (`immature_exposures`) counts in the rates by the share of rewards that come within its age.
        `measured_lift` compares the treated visitors with the held-out ones, within each period of one `holdout_percentage`; its interval and p need 100 visitors on each side.
        With few held-out conversions they are those of the logarithm of the ratio, and the interval is not symmetric.
        A period with far too few held out for its percentage is not compared. The lift is null if no period is left, or if the holdout's mean is 0 or less.
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {name: by, in: query, description: day adds the figures of each day, schema: {type: string, enum: [day]}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the results
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Results"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
  /api/v2/optimizations/{id}/serve:
    post:
      operationId: serveVariant
      tags: [optimizations]
      x-role: service or viewer
      summary: The variant for a visitor
      description: |
        Decided in memory by the node that is asked; all nodes give a visitor the same. The exposure is durable before the answer comes, unless it
        is a dry run, which writes nothing. A visitor keeps a variant for the conversion window, also when the model is trained meanwhile. A level or a
        factor of the context that is not known is no error. No key is needed where the optimization has `public_serve`. Archived: 409.
        The body may have 64 KiB.
      security: [{bearer: []}, {apiKey: []}, {}]
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2ServeRequest"}
            example: {anonymous_id: v-1029, context: {device: mobile}}
      responses:
        "200":
          description: the variant
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Served"}
              example: {optimization_id: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, model_id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, variant: {headline: long, badge: true}, variant_number: 4, is_holdout: false, propensity: 0.8125, meta: {request_id: req-5f2b8d1c9a04-1, organization_id: acme}}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/optimizations/{id}/reward:
    post:
      operationId: rewardFromPage
      tags: [optimizations]
      x-role: service or editor
      summary: Record the reward of a visitor, by the token of the serve
      description: |
        For web pages: with `public_serve` no key is needed. The token names the visitor and counts once, within the conversion window. The reward has the
        optimization's name. Browsers may call it from the pages of `allowed_origins`.
      security: [{bearer: []}, {apiKey: []}, {}]
      parameters:
        - {$ref: "#/components/parameters/OptimizationID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2PageReward"}
            example: {token: AAABnB5zXhk3w0…, value: 1}
      responses:
        "200":
          description: recorded, now or before
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2PageRewardAnswer"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/optimizations/best-variant:
    post:
      operationId: bestVariant
      tags: [optimizations]
      x-role: service or viewer
      summary: The variant for a visitor of the optimization that the body names
      description: |
        Like serve.
      security: [{bearer: []}, {apiKey: []}, {}]
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2BestVariantRequest"}
            example: {optimization_id: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, anonymous_id: v-1029, context: {device: mobile}}
      responses:
        "200":
          description: the variant
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Served"}
              example: {optimization_id: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, model_id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, variant: {headline: long, badge: true}, variant_number: 4, is_holdout: false, propensity: 0.8125, meta: {request_id: req-5f2b8d1c9a04-1, organization_id: acme}}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/ingest/exposures:
    post:
      operationId: ingestExposures
      tags: [optimizations]
      x-role: service or editor
      summary: Record exposures that happened elsewhere
      description: |
        At most 500 events and 5 MB. Each is taken or rejected by itself; when all are rejected for the same reason the request is refused with it.
        Events may come late and in any order. An event with the idempotency key of an earlier one of its visitor counts as a duplicate.
        Events without a key get one from `Idempotency-Key` and the body, so the same request again counts nothing twice.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2Exposures"}
            example: {events: [{anonymous_id: v-1029, optimization_id: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, variant: {headline: long, badge: true}, context: {device: mobile}, idempotency_key: e-1}]}
      responses:
        "200":
          description: all were taken, or were duplicates
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Ingested"}
        "207":
          description: some were rejected
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Ingested"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/ingest/rewards:
    post:
      operationId: ingestRewards
      tags: [optimizations]
      x-role: service or editor
      summary: Record rewards that happened elsewhere
      description: |
        At most 500 events and 5 MB. Each is taken or rejected by itself; when all are rejected for the same reason the request is refused with it.
        Events may come late and in any order. An event with the idempotency key of an earlier one of its visitor counts as a duplicate.
        Events without a key get one from `Idempotency-Key` and the body, so the same request again counts nothing twice.
        Without optimization_id a reward is credited in every optimization that has its name; 404 if none has.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2Rewards"}
            example: {events: [{anonymous_id: v-1029, name: signup, idempotency_key: r-1}]}
      responses:
        "200":
          description: all were taken, or were duplicates
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Ingested"}
        "207":
          description: some were rejected
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Ingested"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/models:
    get:
      operationId: listOptimizationModels
      tags: [optimizations]
      x-role: viewer
      summary: List the optimizations' models
      description: |
        Archived ones too.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the models
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ModelList"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
  /api/v2/models/{id}:
    get:
      operationId: getOptimizationModel
      tags: [optimizations]
      x-role: viewer
      summary: Read an optimization's model
      parameters:
        - {$ref: "#/components/parameters/V2ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the model
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ModelDetail"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    delete:
      operationId: deleteOptimizationModel
      tags: [optimizations]
      x-role: admin
      summary: Delete an optimization's model
      description: |
        It is archived and what it learned is gone; what was observed stays. The optimization serves nothing (409) until it has a new model. A second time: 404.
      parameters:
        - {$ref: "#/components/parameters/V2ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "200":
          description: the model is archived
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ModelDeleted"}
              example: {id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, status: archived, meta: {request_id: req-5f2b8d1c9a04-1, organization_id: acme}}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/models/{id}/state:
    get:
      operationId: optimizationModelState
      tags: [optimizations]
      x-role: viewer
      summary: What a model learned of each variant
      parameters:
        - {$ref: "#/components/parameters/V2ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the state
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ModelState"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
  /api/v2/models/{id}/train:
    post:
      operationId: trainOptimizationModel
      tags: [optimizations]
      x-role: editor
      summary: Train an optimization's model
      description: |
        From what was observed so far, or from what the organization's warehouse has, where there is a connection: 409 where that is not as defined, 503 where it
        cannot be read now, and the model stays as it was. One training at a time (409); without an observation, and of an archived model: 409. `bias` widens what is drawn
        for the levels of a design factor, so that it is explored more; a training without it goes back to none.
        A request that is repeated with its `Idempotency-Key` gets the answer of the first training, unless that failed. Only the node that trained knows the key, until it restarts: another one trains again.
      parameters:
        - {$ref: "#/components/parameters/V2ModelID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2Train"}
            example: {bias: {headline: 0.1}}
      responses:
        "200":
          description: the model is trained
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Trained"}
              example: {model_id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, status: trained, in_sample_metrics: {historic_reward: 0.24, expected_reward: {mean: 0.31, ci_lower: 0.27, ci_upper: 0.35}}, meta: {request_id: req-5f2b8d1c9a04-1, organization_id: acme}}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/warehouse/connections:
    get:
      operationId: listConnections
      tags: [warehouse]
      x-role: admin
      summary: List the organization's connection
      description: |
        One or none.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the connection
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ConnectionList"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    post:
      operationId: createConnection
      tags: [warehouse]
      x-role: admin
      summary: Say where observations come from
      description: |
        There is one connection at most (409). `config` is the provider's: of `postgres` {host, port, database, user, password, sslmode, sslrootcert}, of `files`
        {exposures {path, format, column_mapping}, rewards {the same}}, of `embedded`, the engine's own store and the default, nothing. A password is stored sealed
        and shown to nobody; a cluster of several nodes needs a key for that (503 without).
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2NewConnection"}
            example: {provider: postgres, config: {host: db.example.com, database: shop, user: praetor, password: "of the role praetor"}}
      responses:
        "201":
          description: the connection
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Connection"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/warehouse/connections/{id}:
    get:
      operationId: getConnection
      tags: [warehouse]
      x-role: admin
      summary: Read a connection
      parameters:
        - {$ref: "#/components/parameters/ConnectionID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the connection
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Connection"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    delete:
      operationId: deleteConnection
      tags: [warehouse]
      x-role: admin
      summary: Delete a connection
      description: |
        Models learn from the engine's own store again. The metrics stay.
      parameters:
        - {$ref: "#/components/parameters/ConnectionID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "200":
          description: it is gone
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Deleted"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/warehouse/connections/{id}/test:
    post:
      operationId: testConnection
      tags: [warehouse]
      x-role: admin
      summary: Try a connection
      description: |
        Reaches for it from the node that answers, and looks at the columns of every metric or of both files. 200 also where that fails: `ok` says so, and `error` why.
      parameters:
        - {$ref: "#/components/parameters/ConnectionID"}
        - {name: read, in: query, description: "also read the rows for each live optimization, as a training would, for 15 s at most", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
      responses:
        "200":
          description: the result
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2ConnectionTest"}
              example: {connection_id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, ok: false, error: {code: conflict, reason: warehouse_refused, message: the database refuses the user or the password}, duration_ms: 12, meta: {request_id: req-5f2b8d1c9a04-1, organization_id: acme}}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
  /api/v2/warehouse/metrics:
    get:
      operationId: listWarehouseMetrics
      tags: [warehouse]
      x-role: editor
      summary: List the metrics
      description: |
        Oldest first.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the metrics
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2WarehouseMetricList"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    post:
      operationId: createWarehouseMetric
      tags: [warehouse]
      x-role: editor
      summary: Define a query that gives events
      description: |
        One of the kind `reward` for each reward, by its name; one of the kind `exposures` for all optimizations, or for the one that `optimization_id` names.
        The query is a single SELECT. `@start_date` in it is a parameter, a timestamp before which nothing counts, and `@optimization_id` the optimization's id.
      parameters:
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/V2NewWarehouseMetric"}
            example: {name: signup, sql: "SELECT visitor, at FROM signups WHERE at >= @start_date", column_mapping: {anonymous_id: visitor, timestamp: at}}
      responses:
        "201":
          description: the metric
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2WarehouseMetric"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "413": {$ref: "#/components/responses/V2PayloadTooLarge"}
        "415": {$ref: "#/components/responses/V2UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /api/v2/warehouse/metrics/{id}:
    get:
      operationId: getWarehouseMetric
      tags: [warehouse]
      x-role: editor
      summary: Read a metric
      parameters:
        - {$ref: "#/components/parameters/WarehouseMetricID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: the metric
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2WarehouseMetric"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
    delete:
      operationId: deleteWarehouseMetric
      tags: [warehouse]
      x-role: editor
      summary: Delete a metric
      parameters:
        - {$ref: "#/components/parameters/WarehouseMetricID"}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "200":
          description: it is gone
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/V2Deleted"}
        "400": {$ref: "#/components/responses/V2BadRequest"}
        "401": {$ref: "#/components/responses/V2Unauthorized"}
        "403": {$ref: "#/components/responses/V2Forbidden"}
        "404": {$ref: "#/components/responses/V2NotFound"}
        "409": {$ref: "#/components/responses/V2Conflict"}
        "429": {$ref: "#/components/responses/V2RateLimited"}
        "500": {$ref: "#/components/responses/V2Internal"}
        "503": {$ref: "#/components/responses/V2Unavailable"}
        "504": {$ref: "#/components/responses/V2Indeterminate"}
  /ofrep/v1/evaluate/flags:
    post:
      operationId: evaluateFlags
      tags: [flags]
      x-role: service or viewer
      summary: What the optimizations are for one visitor
      description: |
        The bulk evaluation of the OpenFeature Remote Evaluation Protocol, for the OpenFeature SDK of web pages. It serves each optimization that `flags` of the context names,
        by id or name, and records its exposure; without `flags` all live ones, at most 100. A page without a key names optimizations with `public_serve` by their ids. The body may have 64 KiB.

        The ETag holds for 30 minutes, unless an optimization or the context changes: a page that asks again gets 304 and no further exposure is recorded.
      security: [{bearer: []}, {apiKey: []}, {}]
      parameters:
        - {name: If-None-Match, in: header, description: the ETag of the last answer, schema: {type: string}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/FlagRequest"}
            example: {context: {targetingKey: v-1029, device: mobile, flags: [7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10]}}
      responses:
        "200":
          description: the value of each flag, or why it has none
          headers:
            ETag: {description: "for If-None-Match; absent if an exposure could not be recorded", schema: {type: string}}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FlagList"}
              example: {flags: [{key: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, value: {headline: long, badge: true}, reason: SPLIT, variant: "4", metadata: {optimization_id: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, model_id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, is_holdout: false, propensity: 0.8125}}]}
        "304":
          description: the flags are as they were
          headers:
            ETag: {description: the one that was sent, schema: {type: string}}
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
        "400": {$ref: "#/components/responses/FlagBadRequest"}
        "401": {$ref: "#/components/responses/FlagUnauthorized"}
        "403": {$ref: "#/components/responses/FlagForbidden"}
        "404": {$ref: "#/components/responses/FlagNotFound"}
        "409": {$ref: "#/components/responses/FlagConflict"}
        "413": {$ref: "#/components/responses/FlagPayloadTooLarge"}
        "415": {$ref: "#/components/responses/FlagUnsupportedMediaType"}
        "429": {$ref: "#/components/responses/FlagRateLimited"}
        "500": {$ref: "#/components/responses/FlagInternal"}
        "503": {$ref: "#/components/responses/FlagUnavailable"}
        "504": {$ref: "#/components/responses/FlagIndeterminate"}
  /ofrep/v1/evaluate/flags/{key}:
    post:
      operationId: evaluateFlag
      tags: [flags]
      x-role: service or viewer
      summary: The variant of an optimization, or the best offer of a family, as the value of a flag
      description: |
        The evaluation of the OpenFeature Remote Evaluation Protocol, for the OpenFeature SDKs of servers. `targetingKey` is the visitor or customer, everything else in the
        context is what is known of them.

        An optimization, by its id or name, answers with its variant as `serve` does, and records the exposure. With one design factor the value is its level, with several it
        is an object. An archived one is `DISABLED`, and the application's default holds.

        A family answers with the id of the offer that its model ranks first among `offers` of the context (ids, or objects as in `score-offer-set`); a bandit with
        arms chooses without them. With `offers`, the metadata has the `decisionId` for the outcome.
      security: [{bearer: []}, {apiKey: []}, {}]
      parameters:
        - {name: key, in: path, required: true, description: "id or name of the optimization, or name of the family", schema: {type: string, minLength: 1}}
        - {$ref: "#/components/parameters/Tenant"}
        - {$ref: "#/components/parameters/RequestId"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Strict"}
        - {$ref: "#/components/parameters/Prefer"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/FlagRequest"}
            example: {context: {targetingKey: v-1029, device: mobile}}
      responses:
        "200":
          description: the value
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestIdHeader"}
            X-Applied-Index: {$ref: "#/components/headers/AppliedIndex"}
            X-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Flag"}
              example: {key: Signup page, value: {headline: long, badge: true}, reason: SPLIT, variant: "4", metadata: {optimization_id: 7b1f9a86-61a4-4c0e-9a3d-0c8b8a3f2f10, model_id: 4754cae0-9a5d-4691-91af-6d15ccc1f82e, is_holdout: false, propensity: 0.8125}}
        "400": {$ref: "#/components/responses/FlagBadRequest"}
        "401": {$ref: "#/components/responses/FlagUnauthorized"}
        "403": {$ref: "#/components/responses/FlagForbidden"}
        "404": {$ref: "#/components/responses/FlagNotFound"}
        "409": {$ref: "#/components/responses/FlagConflict"}
        "413": {$ref: "#/components/responses/FlagPayloadTooLarge"}
        "415": {$ref: "#/components/responses/FlagUnsupportedMediaType"}
        "429": {$ref: "#/components/responses/FlagRateLimited"}
        "500": {$ref: "#/components/responses/FlagInternal"}
        "503": {$ref: "#/components/responses/FlagUnavailable"}
        "504": {$ref: "#/components/responses/FlagIndeterminate"}
  /healthz:
    get:
      operationId: healthz
      tags: [system]
      x-role: public
      summary: Whether the process answers
      description: |
        It does from the first moment on; while a node restores its state, the answer says how far it is and everything below /api and /ofrep answers 503.
      security: []
      responses:
        "200":
          description: it does
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Health"}
  /readyz:
    get:
      operationId: readyz
      tags: [system]
      x-role: public
      summary: Whether the node should be sent requests
      description: |
        Ready is a node that scores: it has restored its state, has caught up with the log, and its state is that of the other nodes. It stays so when the leader
        is lost, since scores go on with the last state. It is not ready while its disk is full and a majority goes on without it. With `for=writes` it also has to know a leader, and be able to connect to it. A node that is stopping is not ready, and serves on
        for its drain delay.
      security: []
      parameters:
        - name: for
          in: query
          description: what the node should be ready for
          schema: {type: string, enum: [scores, writes], default: scores}
      responses:
        "200":
          description: it should
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Status"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /metrics:
    get:
      operationId: metrics
      tags: [system]
      x-role: public
      summary: Prometheus' exposition
      description: 404 on a node with `--metrics-listen`, which has them at that address.
      security: []
      responses:
        "200":
          description: all series
          content:
            text/plain:
              schema: {type: string}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /openapi.json:
    get:
      operationId: openapi
      tags: [system]
      x-role: public
      summary: This description
      security: []
      responses:
        "200":
          description: this description
          content:
            application/json:
              schema: {type: object, additionalProperties: true}
  /:
    get:
      operationId: root
      tags: [system]
      x-role: public
      summary: The same page as /docs; a browser is led to the console at /console/
      security: []
      responses:
        "200":
          description: a page
          content:
            text/html:
              schema: {type: string}
        "303":
          description: to the console
  /docs:
    get:
      operationId: docs
      tags: [system]
      x-role: public
      summary: This description as a page
      security: []
      responses:
        "200":
          description: a page
          content:
            text/html:
              schema: {type: string}
components:
  securitySchemes:
    bearer: {type: http, scheme: bearer, description: "a tenant's key, which starts with prk_, or the operator's"}
    apiKey: {type: apiKey, in: header, name: X-API-Key}
  parameters:
    ModelID: {name: id, in: path, required: true, description: id or key of the model, schema: {type: string, minLength: 1}}
    FamilyName: {name: family, in: path, required: true, description: name of the family; one with a slash has no path, schema: {type: string, minLength: 1}}
    AlertID: {name: id, in: path, required: true, description: id of the alert, schema: {type: string, minLength: 1}}
    WebhookID: {name: id, in: path, required: true, description: id of the webhook, schema: {type: string, minLength: 1}}
    ExperimentID: {name: id, in: path, required: true, description: id or key of the experiment, schema: {type: string, minLength: 1}}
    AssignedCustomer: {name: customerId, in: query, required: true, description: the customer, schema: {type: string, minLength: 1, maxLength: 255}}
    OptimizationID: {name: id, in: path, required: true, description: id of the optimization, schema: {type: string, minLength: 1}}
    ConnectionID: {name: id, in: path, required: true, description: id of the warehouse connection, schema: {type: string, minLength: 1}}
    WarehouseMetricID: {name: id, in: path, required: true, description: id of the metric, schema: {type: string, minLength: 1}}
    V2ModelID: {name: id, in: path, required: true, description: id of the optimization's model, schema: {type: string, minLength: 1}}
    V2Limit: {name: limit, in: query, description: how many items, schema: {type: integer, minimum: 1, maximum: 100, default: 10}}
    V2Offset: {name: offset, in: query, description: how many items to leave out, schema: {type: integer, minimum: 0, maximum: 1000, default: 0}}
    V2OrderBy: {name: order_by, in: query, description: "what the list is ordered by, descending", schema: {type: string, enum: [created_at, updated_at, name, exposures, lift], default: created_at}}
    V2IncludeArchived: {name: include_archived, in: query, description: true lists archived ones too, schema: {type: boolean, default: false}}
    JobID: {name: id, in: path, required: true, description: id of the job, schema: {type: string, minLength: 1}}
    KeyID: {name: id, in: path, required: true, description: id of the key, schema: {type: string, minLength: 1}}
    TenantID: {name: id, in: path, required: true, description: id of the tenant, schema: {type: string, minLength: 1}}
    OutcomeKey: {name: key, in: path, required: true, description: key of the outcome type, schema: {type: string, minLength: 1}}
    Limit: {name: limit, in: query, description: how many items, schema: {type: integer, minimum: 1, maximum: 100, default: 50}}
    Cursor: {name: cursor, in: query, description: where the last part of the list ended, schema: {type: string, maxLength: 1024}}
    Consistency: {name: consistency, in: query, description: strong makes the read linearizable, schema: {type: string, enum: [local, strong], default: local}}
    Include: {name: include, in: query, description: what to add to the answer, schema: {type: string, enum: [modelState]}}
    Explain: {name: explain, in: query, description: whether to explain the score, schema: {type: boolean, default: true}}
    ExplainOffers: {name: explain, in: query, description: "whether to explain the score of each offer, and to name the inputs that the request does not have, or has with a value that the model does not know", schema: {type: boolean, default: false}}
    DryRun: {name: dryRun, in: query, description: "true leaves no trace: the decision has no id, is not counted, logged or remembered, and assigns the customer to no experiment", schema: {type: boolean, default: false}}
    Async: {name: async, in: query, description: true answers at once with a job, schema: {type: boolean, default: false}}
    Force: {name: force, in: query, description: "true also deletes a model that a running experiment uses, and completes the experiment; 409 otherwise", schema: {type: boolean, default: false}}
    Strict: {name: strict, in: query, description: true refuses unknown fields, schema: {type: boolean, default: false}}
    Prefer: {name: Prefer, in: header, description: handling=strict refuses unknown fields, schema: {type: string}}
    Tenant: {name: X-Tenant-Id, in: header, description: the tenant to act in; for the operator's key only, schema: {type: string}}
    RequestId: {name: X-Request-Id, in: header, description: "1 to 128 of A-Z a-z 0-9 . _ -; returned with the answer", schema: {type: string}}
    IdempotencyKey: {name: Idempotency-Key, in: header, description: "makes a repetition of the request harmless for 24 hours; where the answer has a secret, only with the same API key", schema: {type: string, minLength: 1, maxLength: 255}}
    RankingKey: {name: Idempotency-Key, in: header, description: "the same key and body give the same `decisionId` and the same random draws, so a repeated ranking is one decision; a `decisionId` in the body wins", schema: {type: string}}
    MinIndex: {name: X-Min-Index, in: header, description: wait until this node has applied the index, schema: {type: integer, format: int64, minimum: 0}}
  headers:
    RequestIdHeader: {description: id of the request, required: true, schema: {type: string}}
    AppliedIndex: {description: "log index of the write; with X-Stale, the last one that the node has applied", schema: {type: integer, format: int64}}
    Stale: {description: true where the node answers from its last state since it knows no leader or its disk is full, schema: {type: boolean}}
    RetryAfter: {description: seconds to wait, schema: {type: integer, format: int64}}
    RateLimit: {description: "what is left: \"class\";r=requests;t=seconds", schema: {type: string}}
    RateLimitPolicy: {description: "the limit: \"class\";q=requests;w=seconds", schema: {type: string}}
  responses:
    FlagBadRequest:
      description: the context or the body is not valid. What is refused before its route is known, such as a path with control characters, has the form of all other errors
      content:
        application/json:
          schema: {anyOf: [{$ref: "#/components/schemas/FlagFailure"}, {$ref: "#/components/schemas/Error"}]}
          example: {errorCode: INVALID_CONTEXT, errorDetails: "context.offers: is required"}
    FlagUnauthorized:
      description: no key, or one that is unknown, expired or revoked
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "the key is unknown, expired or revoked"}
    FlagForbidden:
      description: the key is limited to other families or optimizations
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "the key is limited to other families or optimizations"}
    FlagNotFound:
      description: there is no such flag
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: FLAG_NOT_FOUND, errorDetails: "no optimization has the id or the name"}
    FlagConflict:
      description: the state of things does not permit it
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "the model is paused; only draft and active models score"}
    FlagPayloadTooLarge:
      description: the body is too large
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "the body is larger than the 65536 bytes permitted here"}
    FlagUnsupportedMediaType:
      description: the body is not JSON
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "Content-Type must be application/json"}
    FlagRateLimited:
      description: too many requests
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "more than 60 requests in 1m0s; the next is possible in 12 s"}
    FlagInternal:
      description: a fault of the engine; its log has the cause under the request id
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "an internal error"}
    FlagUnavailable:
      description: not possible now; try again
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "there is no leader"}
    FlagIndeterminate:
      description: it may or may not have been recorded
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FlagFailure"}
          example: {errorCode: GENERAL, errorDetails: "the exposure may or may not be recorded"}
    BadRequest:
      description: a field, a parameter or the body is not valid; details names the fields
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: BAD_REQUEST, message: "key: must be 1 to 255 characters, got 0", status: 400, requestId: req-5f2b8d1c9a04-1, details: [{path: key, message: "must be 1 to 255 characters, got 0"}]}}
    Unauthorized:
      description: no key, or one that is unknown, expired or revoked
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: UNAUTHORIZED, message: "the key is unknown, expired or revoked", status: 401, requestId: req-5f2b8d1c9a04-1}}
    Forbidden:
      description: the key's role is too low, or the key is limited to other families or optimizations
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: FORBIDDEN, message: "this needs the role editor, the key has viewer", status: 403, requestId: req-5f2b8d1c9a04-1}}
    NotFound:
      description: it does not exist in this tenant
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: NOT_FOUND, message: "algorithm model \"model_9\" does not exist", status: 404, requestId: req-5f2b8d1c9a04-1}}
    Conflict:
      description: the state of things does not permit it, or the idempotency key was used for another request (reason `idempotency_key_reused`)
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: CONFLICT, message: "the model is paused; only draft and active models score", status: 409, requestId: req-5f2b8d1c9a04-1}}
    PayloadTooLarge:
      description: the body is too large, or the answer of a ranking or a batch would have more than 64 MiB
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: PAYLOAD_TOO_LARGE, message: "the body is larger than the 1048576 bytes permitted here", status: 413, requestId: req-5f2b8d1c9a04-1}}
    UnsupportedMediaType:
      description: the body is not JSON
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: UNSUPPORTED_MEDIA_TYPE, message: "Content-Type must be application/json, got \"text/plain\"", status: 415, requestId: req-5f2b8d1c9a04-1}}
    Unprocessable:
      description: the request is valid, but cannot be carried out; for example too little to train from (`insufficient_data`), too many models (`too_many_models`), or a model that PMML cannot express
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: UNPROCESSABLE, message: "training needs at least 50 interactions, this tenant has 12", status: 422, requestId: req-5f2b8d1c9a04-1, reason: insufficient_data}}
    RateLimited:
      description: too many requests of one class, too many connections from one address, or too many streams of events
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
        RateLimit: {$ref: "#/components/headers/RateLimit"}
        RateLimit-Policy: {$ref: "#/components/headers/RateLimitPolicy"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: RATE_LIMITED, message: "more than 60 requests in 1m0s; the next is possible in 12 s", status: 429, requestId: req-5f2b8d1c9a04-1}}
    Internal:
      description: a fault of the engine; its log has the cause under the request id
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: INTERNAL, message: "an internal error; the log of the node has it under the request id", status: 500, requestId: req-5f2b8d1c9a04-1}}
    Unavailable:
      description: >-
        not now; nothing was changed, and trying again is safe. Among the reasons:
        `not_leader`, no leader is known or it has just changed;
        `cannot_lead`, no transfer of the leadership: the voter is down, not ready or behind, or there is no other;
        `overloaded`, too many writes wait for the log;
        `disk_full`, the node's disk is full;
        `other_cluster`, the node began an empty cluster, and another cluster has it as a member;
        `level`, a node's build is too old for this write;
        `tenant_moves`, the tenant is moving to another cluster;
        `memory_full`, the node's memory runs short;
        `tenant_memory`, the tenant with its sandboxes has reached its quota of memory, and must delete or reset models;
        `tenant_share`, it sends outcomes faster than its share of the log takes them;
        `train_timeout`, a training ran for longer than the node permits, and was stopped;
        `body_memory` and `answer_memory`, the memory for large requests or for large answers is in use;
        `client_gone`, the client closed its side of the connection while a ranking or a serve waited;
        `reads_busy`, a read waited 30 seconds for its turn;
        `states_busy`, a request that changes a model, reads its state, or has large settings did so.
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: UNAVAILABLE, message: "no leader is known", status: 503, requestId: req-5f2b8d1c9a04-1}}
    Indeterminate:
      description: the write may or may not have landed; try again with the same idempotency key to find out. With the reason `answer_memory` it has landed, but there was no memory for its answer
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
          example: {error: {code: INDETERMINATE, message: "leadership was lost after the write was proposed", status: 504, requestId: req-5f2b8d1c9a04-1}}
    V2BadRequest:
      description: a field, a parameter or the body is not valid; the message names the fields
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: bad_request, message: "name: must be 1 to 255 characters, got 0"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2Unauthorized:
      description: no key, or one that is unknown, expired or revoked
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: unauthorized, message: "the key is unknown, expired or revoked"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2Forbidden:
      description: the key's role is too low, the key is limited to other optimizations, or an event names an optimization that is not the organization's
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: forbidden, message: "this needs the role editor, the key has viewer"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2NotFound:
      description: it does not exist in this organization
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: not_found, message: "optimization does not exist"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2Conflict:
      description: the state of things does not permit it
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: conflict, message: "the model is archived"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2PayloadTooLarge:
      description: the body is too large
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: bad_request, message: "the body is larger than the 65536 bytes permitted here"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2UnsupportedMediaType:
      description: the body is not JSON
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: bad_request, message: "Content-Type must be application/json"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2RateLimited:
      description: too many requests of one class
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
        RateLimit: {$ref: "#/components/headers/RateLimit"}
        RateLimit-Policy: {$ref: "#/components/headers/RateLimitPolicy"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: rate_limited, message: "more than 60 requests in 1m0s; the next is possible in 12 s"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2Internal:
      description: a fault of the engine; its log has the cause under the request id
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: internal, message: "an internal error; the log of the node has it under the request id"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2Unavailable:
      description: not now; nothing was changed, and trying again is safe. The causes are those of /api/v1. Here the message names them; there is no field `reason`
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: unavailable, message: "no leader is known"}, meta: {request_id: req-5f2b8d1c9a04-1}}
    V2Indeterminate:
      description: the write may or may not have landed
      content:
        application/json:
          schema: {$ref: "#/components/schemas/V2Error"}
          example: {error: {code: unavailable, message: "leadership was lost after the write was proposed"}, meta: {request_id: req-5f2b8d1c9a04-1}}
  schemas:
    FlagRequest:
      type: object
      required: [context]
      properties:
        context: {$ref: "#/components/schemas/FlagContext"}
    FlagContext:
      type: object
      description: what is known of the visitor or customer, 64 fields at most
      required: [targetingKey]
      properties:
        targetingKey: {type: string, minLength: 1, maxLength: 255, description: the visitor or customer}
        flags: {type: [array, "null"], maxItems: 100, items: {type: string, minLength: 1, maxLength: 255}, description: "of a bulk evaluation: the optimizations that are shown, by id or name"}
        offers: {type: [array, "null"], maxItems: 1000, items: {anyOf: [{type: string, minLength: 1, maxLength: 255}, {$ref: "#/components/schemas/Offer"}]}, description: "for a family: the offers to choose from"}
        idempotencyKey: {type: [string, "null"], minLength: 1, maxLength: 255, description: "for a family: the id of one showing, such as a page view. All reads with this context are one decision; without it each read is one"}
        dryRun: {type: [boolean, "null"], description: "the read is no decision and no exposure, such as for a preview"}
      additionalProperties: true
    Flag:
      type: object
      required: [key, reason]
      properties:
        key: {type: string, description: as it was asked for}
        value: {description: "a string, a boolean, or an object of levels by factor; absent: the application's default holds"}
        reason: {type: string, enum: [SPLIT, TARGETING_MATCH, DISABLED]}
        variant: {type: string, description: "the variant's number, or the offer's id"}
        metadata: {$ref: "#/components/schemas/FlagMetadata"}
    FlagMetadata:
      type: object
      description: |
        A family's also has `modelId`, the model that decided. It is no property here: generators of clients take it for `model_id`, and what they make does not compile.
      additionalProperties: true
      properties:
        optimization_id: {type: string}
        model_id: {type: string, description: of an optimization}
        is_holdout: {type: boolean, description: the visitor is held out and gets the baseline}
        propensity: {type: number, format: double, description: the chance with which the visitor got this variant or offer}
        reward_token: {type: string, description: "with public_serve: what a page reports its reward with"}
        decisionId: {type: string, description: "of a family, if the context has offers: the decision, for its outcome"}
        degraded: {type: boolean, description: "of a family, only if true: the offer has the fallback or a clamped score of an external model"}
        experimentId: {type: string}
        experimentVariant: {type: string}
    FlagFailure:
      type: object
      required: [errorCode]
      properties:
        key: {type: string, description: as it was asked for}
        errorCode: {type: string, enum: [PARSE_ERROR, TARGETING_KEY_MISSING, INVALID_CONTEXT, FLAG_NOT_FOUND, GENERAL]}
        errorDetails: {type: string}
    FlagList:
      type: object
      required: [flags]
      properties:
        flags: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Flag"}, {$ref: "#/components/schemas/FlagFailure"}]}}
    Event:
      type: object
      required: [id, type, tenantId, timestamp, data]
      properties:
        id: {type: string, description: "the same on every node, and in every repetition; ids sort as text in the order of the events"}
        type: {type: string, example: registry.champion_changed, description: docs/events.md lists the types; later versions add some}
        tenantId: {type: string}
        timestamp: {$ref: "#/components/schemas/Time"}
        data: {$ref: "#/components/schemas/EventData"}
    EventData:
      type: object
      description: what happened. Which members there are depends on the type of the event; docs/events.md lists them. Later versions add some
      properties:
        modelId: {type: [string, "null"], description: null of a family that has no champion any more}
        modelKey: {type: [string, "null"]}
        modelName: {type: string}
        modelType: {type: string}
        family: {type: string}
        version: {type: integer, format: int64}
        actor: {type: string}
        origin: {type: string, description: create or import}
        fromModelId: {type: string}
        autoEvolve: {type: boolean}
        trainingSamples: {type: integer, format: int64}
        metrics: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}]}
        restoredVersion: {type: integer, format: int64}
        previousStatus: {type: string}
        status: {type: string}
        previousModelId: {type: [string, "null"]}
        previousModelKey: {type: [string, "null"]}
        experimentId: {type: string}
        experimentKey: {type: string}
        experimentName: {type: string}
        endReason: {type: string}
        reason: {type: string}
        alertId: {type: string}
        rule: {type: string}
        severity: {type: string}
        message: {type: string}
        goodWhen: {type: string}
        needsAttentionWhen: {type: string}
        field: {type: string}
        value: {type: number, format: double}
        threshold: {type: number, format: double}
        openedAt: {$ref: "#/components/schemas/TimeOrNull"}
        closedAt: {$ref: "#/components/schemas/TimeOrNull"}
        closedBecause: {type: string}
        snoozedUntil: {$ref: "#/components/schemas/TimeOrNull"}
        snoozedBy: {type: string}
        webhookId: {type: string}
        host: {type: string}
        failingSince: {$ref: "#/components/schemas/TimeOrNull"}
        pending: {type: integer, format: int64}
        missed: {type: integer, format: int64}
      additionalProperties: true
    EventPage:
      type: object
      required: [data, cursor, hasMore, missed]
      properties:
        data: {type: array, items: {$ref: "#/components/schemas/Event"}}
        cursor: {type: string, description: the after of the next page}
        hasMore: {type: boolean}
        missed: {type: boolean, description: "events between after and the first of the page are not kept any more; or after is beyond the log, and the page begins with the oldest event"}
    WebhookCreate:
      type: object
      required: [url]
      properties:
        url: {type: string, minLength: 1, maxLength: 2048}
        description: {type: string, maxLength: 4096}
        eventTypes: {type: [array, "null"], maxItems: 50, items: {type: string, minLength: 1, maxLength: 255}, description: "types of events or groups of them, such as registry.*; empty: all"}
        enabled: {type: boolean, default: true}
    WebhookUpdate:
      type: object
      properties:
        url: {type: string, minLength: 1, maxLength: 2048}
        description: {type: string, maxLength: 4096}
        eventTypes: {type: [array, "null"], maxItems: 50, items: {type: string, minLength: 1, maxLength: 255}, description: "types of events or groups of them, such as registry.*; empty: all"}
        enabled: {type: boolean}
    Webhook:
      type: object
      required: [id, url, description, eventTypes, enabled, secretRotatedAt, previousSecretUntil, createdAt, updatedAt, delivery]
      properties:
        id: {type: string}
        url: {type: string}
        description: {type: string}
        eventTypes: {type: array, items: {type: string}}
        enabled: {type: boolean}
        disabledReason: {type: string, enum: [request, failing, gone]}
        secretRotatedAt: {$ref: "#/components/schemas/TimeOrNull"}
        previousSecretUntil: {$ref: "#/components/schemas/TimeOrNull"}
        createdAt: {$ref: "#/components/schemas/TimeOrNull"}
        updatedAt: {$ref: "#/components/schemas/TimeOrNull"}
        delivery: {$ref: "#/components/schemas/WebhookDelivery"}
    WebhookWithSecret:
      type: object
      required: [id, url, description, eventTypes, enabled, secretRotatedAt, previousSecretUntil, createdAt, updatedAt, delivery, secret]
      properties:
        id: {type: string}
        url: {type: string}
        description: {type: string}
        eventTypes: {type: array, items: {type: string}}
        enabled: {type: boolean}
        disabledReason: {type: string, enum: [request, failing, gone]}
        secretRotatedAt: {$ref: "#/components/schemas/TimeOrNull"}
        previousSecretUntil: {$ref: "#/components/schemas/TimeOrNull"}
        createdAt: {$ref: "#/components/schemas/TimeOrNull"}
        updatedAt: {$ref: "#/components/schemas/TimeOrNull"}
        delivery: {$ref: "#/components/schemas/WebhookDelivery"}
        secret: {type: string, pattern: "^whsec_"}
    WebhookFailure:
      type: object
      required: [at]
      properties:
        at: {$ref: "#/components/schemas/TimeOrNull"}
        status: {type: integer, format: int64, description: "of HTTP; none: there was no answer"}
        reason: {type: string, description: why there was none}
    WebhookDelivery:
      type: object
      description: how far the webhook is; what the leader did within the last second may not be in it
      required: [through, pending, delivered, missed, consecutiveFailures, failingSince, nextAttemptAt, lastSuccessAt, lastFailure]
      properties:
        through: {type: string, description: everything up to this event is delivered}
        pending: {type: integer, format: int64, minimum: 0, description: events to be delivered}
        delivered: {type: integer, format: int64, minimum: 0, description: messages}
        missed: {type: integer, format: int64, minimum: 0, description: "events that went out of the log before they were delivered; an events.dropped notifies the webhook"}
        consecutiveFailures: {type: integer, format: int64, minimum: 0}
        failingSince: {$ref: "#/components/schemas/TimeOrNull"}
        nextAttemptAt: {$ref: "#/components/schemas/TimeOrNull"}
        lastSuccessAt: {$ref: "#/components/schemas/TimeOrNull"}
        lastFailure: {oneOf: [{$ref: "#/components/schemas/WebhookFailure"}, {type: "null"}]}
    WebhookList:
      type: object
      required: [data, pagination]
      properties:
        data: {type: array, items: {$ref: "#/components/schemas/Webhook"}}
        pagination: {$ref: "#/components/schemas/Pagination"}
    RotateSecret:
      type: object
      properties:
        overlapSeconds: {type: integer, minimum: 0, maximum: 2592000, default: 86400}
    WebhookTest:
      type: object
      required: [delivered, durationMs]
      properties:
        delivered: {type: boolean}
        status: {type: integer, format: int64, description: "of HTTP; none: there was no answer"}
        reason: {type: string, description: why there was none}
        durationMs: {type: integer, format: int64, minimum: 0}
    V2ErrorBody:
      type: object
      required: [code, message]
      properties:
        code: {type: string, enum: [bad_request, unauthorized, forbidden, not_found, conflict, rate_limited, internal, unavailable]}
        message: {type: string, minLength: 1}
    V2ErrorMeta:
      type: object
      required: [request_id]
      properties:
        request_id: {type: string, minLength: 1}
    V2Error:
      type: object
      required: [error, meta]
      properties:
        error: {$ref: "#/components/schemas/V2ErrorBody"}
        meta: {$ref: "#/components/schemas/V2ErrorMeta"}
    V2Meta:
      type: object
      required: [request_id, organization_id]
      properties:
        request_id: {type: string, minLength: 1}
        organization_id: {type: string, minLength: 1, description: the tenant}
    V2Time: {type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$', description: RFC 3339 in UTC}
    V2TimeOrNull: {type: [string, "null"], pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$'}
    V2Level: {description: "a level of a factor: a string or a boolean"} # with both types, a generated Java client reads true as "true"
    V2Variant:
      type: object
      description: a level of each design factor
      additionalProperties: {$ref: "#/components/schemas/V2Level"}
    V2Context:
      type: [object, "null"]
      additionalProperties: true
      description: levels of context factors, 64 fields at most; what is missing or not known counts as unknown
    V2Factor:
      type: object
      required: [name, dtype, levels]
      properties:
        name: {type: string, minLength: 1, maxLength: 100}
        dtype: {type: string, enum: [str, bool]}
        levels: {type: array, minItems: 2, maxItems: 50, items: {$ref: "#/components/schemas/V2Level"}}
    V2Reward:
      type: object
      required: [name, type]
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        type: {type: string, enum: [bool, numeric]}
        max_value: {type: number, format: double, minimum: 0.000001, maximum: 1000000000, description: "of a numeric reward: the most that the rewards of one exposure count for, in magnitude, and in measured_lift those of one visitor. Set it with public_serve, where visitors name the value"}
    V2Attribution:
      type: object
      required: [type, conversion_window_hours]
      properties:
        type: {type: string, enum: [last_touch, first_touch]}
        conversion_window_hours: {type: integer, minimum: 1, maximum: 720}
    V2TrainingDataConfig:
      type: object
      required: [design_factors, reward, attribution]
      properties:
        design_factors: {type: array, minItems: 1, maxItems: 20, items: {$ref: "#/components/schemas/V2Factor"}}
        context_factors: {type: [array, "null"], maxItems: 10, items: {$ref: "#/components/schemas/V2Factor"}}
        reward: {$ref: "#/components/schemas/V2Reward"}
        attribution: {$ref: "#/components/schemas/V2Attribution"}
    V2AutoTrain:
      type: [object, "null"]
      description: train by itself after so many exposures or minutes, whichever comes first
      properties:
        every_observations: {type: [integer, "null"], minimum: 1, maximum: 1000000000}
        every_minutes: {type: [integer, "null"], minimum: 1, maximum: 43200}
    V2AutoTrainChange:
      type: object
      description: "what V2AutoTrain is from now on; {}: the optimization does not train by itself"
      properties:
        every_observations: {type: [integer, "null"], minimum: 1, maximum: 1000000000}
        every_minutes: {type: [integer, "null"], minimum: 1, maximum: 43200}
    V2Excluded:
      type: [array, "null"]
      description: levels of some design factors; every variant that has them all is never served
      maxItems: 10000
      items: {$ref: "#/components/schemas/V2Variant"}
    V2OptimizationCreate:
      type: object
      required: [name, model_type, training_data_config]
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        model_type: {type: string, enum: [mab, cmab]}
        training_data_config: {$ref: "#/components/schemas/V2TrainingDataConfig"}
        holdout_percentage: {type: number, format: double, minimum: 0, maximum: 90, default: 0}
        excluded_combinations: {$ref: "#/components/schemas/V2Excluded"}
        auto_train: {$ref: "#/components/schemas/V2AutoTrain"}
        public_serve: {type: boolean, default: false, description: serve without a key}
        allowed_origins:
          type: array
          description: "origins of web pages whose browsers may call serve and reward without a key: scheme, host and port; * is every site"
          maxItems: 50
          items: {type: string}
    V2OptimizationPatch:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        status: {type: string, enum: [live, completed, archived]}
        holdout_percentage: {type: number, format: double, minimum: 0, maximum: 90}
        auto_train: {$ref: "#/components/schemas/V2AutoTrainChange"}
        public_serve: {type: boolean}
        allowed_origins:
          type: [array, "null"]
          description: "origins of web pages whose browsers may call serve and reward without a key: scheme, host and port; * is every site"
          maxItems: 50
          items: {type: string}
    V2OptimizationItem:
      type: object
      required: [id, name, status, model_type, training_data_config, holdout_percentage, excluded_combinations, auto_train, public_serve, model_id, model_status, summary, created_at, updated_at]
      properties:
        id: {type: string}
        name: {type: string}
        status: {type: string, enum: [live, completed, archived]}
        model_type: {type: string, enum: [mab, cmab]}
        training_data_config: {$ref: "#/components/schemas/V2TrainingDataConfig"}
        holdout_percentage: {type: number, format: double}
        excluded_combinations: {$ref: "#/components/schemas/V2Excluded"}
        auto_train: {$ref: "#/components/schemas/V2AutoTrain"}
        public_serve: {type: boolean}
        allowed_origins:
          type: array
          description: "origins of web pages whose browsers may call serve and reward without a key: scheme, host and port; * is every site"
          maxItems: 50
          items: {type: string}
        model_id: {type: string}
        model_status: {$ref: "#/components/schemas/V2ModelStatus"}
        summary: {$ref: "#/components/schemas/V2Summary"}
        created_at: {$ref: "#/components/schemas/V2Time"}
        updated_at: {$ref: "#/components/schemas/V2Time"}
    V2Summary:
      type: [object, "null"]
      description: what the last training came to; null until trained
      required: [variants_count, lift, confidence, exposures]
      properties:
        variants_count: {type: integer, format: int64}
        lift: {type: [number, "null"], format: double, description: "measured against the holdout, in percent"}
        confidence: {type: [number, "null"], format: double, description: one less p of the lift}
        exposures: {type: integer, format: int64}
    V2ModelStatus: {type: string, enum: [created, training, trained, failed, archived]}
    V2Optimization:
      type: object
      required: [id, name, status, model_type, training_data_config, holdout_percentage, excluded_combinations, auto_train, public_serve, model_id, model_status, summary, created_at, updated_at, meta]
      properties:
        id: {type: string}
        name: {type: string}
        status: {type: string, enum: [live, completed, archived]}
        model_type: {type: string, enum: [mab, cmab]}
        training_data_config: {$ref: "#/components/schemas/V2TrainingDataConfig"}
        holdout_percentage: {type: number, format: double}
        excluded_combinations: {$ref: "#/components/schemas/V2Excluded"}
        auto_train: {$ref: "#/components/schemas/V2AutoTrain"}
        public_serve: {type: boolean}
        allowed_origins:
          type: array
          description: "origins of web pages whose browsers may call serve and reward without a key: scheme, host and port; * is every site"
          maxItems: 50
          items: {type: string}
        model_id: {type: string}
        model_status: {$ref: "#/components/schemas/V2ModelStatus"}
        summary: {$ref: "#/components/schemas/V2Summary"}
        created_at: {$ref: "#/components/schemas/V2Time"}
        updated_at: {$ref: "#/components/schemas/V2Time"}
        winner: {$ref: "#/components/schemas/V2Winner"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2Winner:
      type: object
      description: "what is served when the optimization is completed, by its last training; absent until trained, and in an optimization that is not completed"
      required: [prob_best, warning]
      properties:
        variant_number: {type: integer, format: int64, minimum: 1, description: "absent: the contexts have different winners"}
        prob_best: {type: number, format: double, minimum: 0, maximum: 1, description: "the chance that a visitor's winner is the best variant, over the contexts as they were seen"}
        warning: {type: boolean, description: "it is not shown to be best; reason says why"}
        reason: {type: string, enum: [days, late_rewards, visits, chance, confounded, delays, early_rewards, unknown_context, provisional], description: "of the warning, the first that applies. days: see days_warning. late_rewards: the results have late_rewards.warning, or as many in reading.after_window. visits: see visits_warning. chance: prob_best is 0.999 or less, or the winner of a mab has no conversion. confounded: see confounding_factor. delays: see slower_variant_number. early_rewards: the results have early_rewards.warning. unknown_context: the results have unknown_context_factors. provisional: most exposures are younger than the conversion window, and the older ones do not show the winner's lead"}
        confounding_factor: {type: string, description: "with the reason confounded: a context factor by which the winner of a mab had the better visitors. Within its levels the winner's lead is not shown"}
        slower_variant_number: {type: integer, format: int64, minimum: 1, description: "with the reason delays: a variant whose rewards clearly take longer than the winner's. The exposures that have had enough time do not show that it is worse"}
        days_warning: {$ref: "#/components/schemas/V2DaysWarning"}
        visits_warning: {$ref: "#/components/schemas/V2VisitsWarning"}
        contexts: {type: array, maxItems: 20, items: {$ref: "#/components/schemas/V2ContextWinner"}, description: "the contexts that were seen most; absent if there is a variant_number"}
    V2ContextWinner:
      type: object
      required: [context, share, variant_number, prob_best]
      properties:
        context: {type: object, additionalProperties: true, description: "levels by their factors' names, without those that are unknown"}
        share: {type: number, format: double, description: of the exposures that the training knew}
        variant_number: {type: integer, format: int64, minimum: 1}
        prob_best: {type: number, format: double, minimum: 0, maximum: 1, description: the chance that it is the best variant in this context}
        level_prob_best: {type: object, additionalProperties: {type: number, format: double, minimum: 0, maximum: 1}, description: "by design factor, the chance that the best variant in this context has the winner's level. A factor without effect keeps prob_best low, but not the chances of the other factors"}
    V2VisitsWarning:
      type: object
      description: "with the reason visits: variants are ranked per exposure, but the rival clearly has more exposures per visitor, and per visitor the leader is behind or not shown to be ahead. The leader is a winner of the last training. In a cmab the figures are those of the contexts in which it wins. Observations in a warehouse are not checked"
      required: [leader, rival]
      properties:
        leader: {$ref: "#/components/schemas/V2PerVisitor"}
        rival: {$ref: "#/components/schemas/V2PerVisitor"}
    V2PerVisitor:
      type: object
      description: "means over the remembered visitors whose first exposure showed a variant, with their first 50 exposures. Each day of a first exposure has the same weight for leader and rival"
      required: [variant_number, exposures_per_visitor, reward_per_visitor]
      properties:
        variant_number: {type: integer, format: int64, minimum: 1}
        exposures_per_visitor: {type: number, format: double}
        reward_per_visitor: {type: number, format: double, description: "conversions, or the sum of numeric rewards"}
    V2DaysWarning:
      type: object
      description: "days that put a winner in doubt, by all exposures so far; absent if there are none, and where the observations are in a warehouse. The leader is a winner of the last training. In a cmab the rates are those of the contexts in which it wins"
      required: [reason, from, to, leader, rival]
      properties:
        reason: {type: string, enum: [leader_behind, rival_fell, leader_fell, lead_faded], description: "lead_faded: the lead is clearly smaller on the last days, which alone show no winner. leader_behind: the leader is clearly behind on the last days. rival_fell: the rival's rate alone fell on these days, as if its rewards got lost, and the other days do not show that the leader is better. leader_fell: the rate of the winner of all contexts fell to less than half on the last days, and below what the rival had before; the rival is not shown to have fallen, and its rate is 0 if it had no exposures on these days"}
        from: {type: string, format: date}
        to: {type: string, format: date, description: included}
        context: {type: object, additionalProperties: true, description: "a context factor and its level, if the warning and its rates are of these visitors alone"}
        leader: {$ref: "#/components/schemas/V2RatesOfDays"}
        rival: {$ref: "#/components/schemas/V2RatesOfDays"}
    V2RatesOfDays:
      type: object
      description: "what an exposure of a variant brought. Each day has the same weight for leader and rival, except with leader_fell"
      required: [variant_number, rate, other_rate]
      properties:
        variant_number: {type: integer, format: int64, minimum: 1}
        rate: {type: number, format: double, description: on the days of the warning}
        other_rate: {type: number, format: double, description: "on the other days; 0 without any"}
    V2OptimizationList:
      type: object
      required: [optimizations, total, meta]
      properties:
        optimizations: {type: array, items: {$ref: "#/components/schemas/V2OptimizationItem"}}
        total: {type: integer, format: int64}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2VariantResult:
      type: object
      required: [number, variant, exposures, conversions, rate, weight, prob_best, expected_reward_mean, expected_reward_lo, expected_reward_hi]
      properties:
        number: {type: integer, format: int64, minimum: 1}
        variant: {$ref: "#/components/schemas/V2Variant"}
        exposures: {type: integer, format: int64}
        conversions: {type: number, format: double, description: the sum of the rewards that were credited}
        rate: {type: [number, "null"], format: double, description: "conversions per exposure; an exposure younger than the conversion window counts by the share of rewards that come within its age"}
        weight: {type: number, format: double, description: "share of all new visitors who are given it by the model: prob_best × (1 − holdout) while live, the share whose winner it is when completed, 0 when archived"}
        prob_best: {type: number, format: double, description: the same for all variants until the model is trained}
        expected_reward_mean: {type: [number, "null"], format: double}
        expected_reward_lo: {type: [number, "null"], format: double, description: of the posterior's central 95 % interval}
        expected_reward_hi: {type: [number, "null"], format: double}
    V2MeasuredLift:
      type: object
      required: [lift_percent, se, ci_lower, ci_upper, p_value, holdout_users, treated_users]
      properties:
        lift_percent: {type: [number, "null"], format: double, description: "where the variants' delays clearly differ, with the rewards that are still to come"}
        se: {type: [number, "null"], format: double}
        ci_lower: {type: [number, "null"], format: double, description: "of the 95 % interval, for one look that was planned in advance"}
        ci_upper: {type: [number, "null"], format: double}
        p_value: {type: [number, "null"], format: double, description: "two-sided, for one look. Null, as is the interval, with under 100 visitors on a side, and while delays differ and the exposures are too young to show the slowest"}
        holdout_users: {type: integer, format: int64}
        treated_users: {type: integer, format: int64}
        reason: {type: string, enum: [no_holdout_users, no_treated_users, holdout_not_positive, holdout_not_comparable], description: why lift_percent is null}
    V2Results:
      type: object
      required: [optimization_id, model_id, model_status, variants, factor_importance, measured_lift, immature_exposures, meta]
      properties:
        optimization_id: {type: string}
        model_id: {type: string}
        model_status: {$ref: "#/components/schemas/V2ModelStatus"}
        variants:
          type: array
          items: {$ref: "#/components/schemas/V2VariantResult"}
        factor_importance:
          type: [object, "null"]
          description: the part of each design factor in what differs between variants; null until trained
          additionalProperties: {type: number, format: double}
        measured_lift: {$ref: "#/components/schemas/V2MeasuredLift"}
        immature_exposures: {type: integer, format: int64, description: younger than the conversion window}
        late_rewards: {$ref: "#/components/schemas/V2LateRewards"}
        early_rewards: {$ref: "#/components/schemas/V2EarlyRewards"}
        unknown_context_factors: {type: array, maxItems: 10, items: {type: string}, description: "a warning: the context factors of a cmab that are unknown for nearly all visitors, as with a misspelt name or level. Absent: none, at most 100 exposures, or the observations come from a warehouse"}
        reading: {$ref: "#/components/schemas/V2Reading"}
        winner: {$ref: "#/components/schemas/V2Winner"}
        days:
          type: array
          description: "with by=day: the last 92 days with an exposure, in UTC, newest first; absent where the observations come from a warehouse"
          items: {$ref: "#/components/schemas/V2Day"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2LateRewards:
      type: object
      description: "remembered rewards that came after the conversion window of their visitors' last exposures, and count for nothing; absent: none, or the observations come from a warehouse"
      required: [treated, holdout, warning]
      properties:
        treated: {type: integer, format: int64}
        holdout: {type: integer, format: int64}
        warning: {type: boolean, description: "they are at least 20, and one for every five rewards in time: they could change the results"}
    V2EarlyRewards:
      type: object
      description: "remembered rewards whose time is before their visitors' first exposures, and that count for nothing; of a warehouse, those of the last training; absent: none"
      required: [count, warning]
      properties:
        count: {type: integer, format: int64, description: "of boolean rewards one for a visitor, and none if its first exposure has another"}
        warning: {type: boolean, description: "they are at least 20, and far more than visitors who convert at a steady rate explain: a clock or a time zone seems wrong"}
    V2Day:
      type: object
      description: what the exposures of a day brought, whenever it came
      required: [date, immature, treated, holdout, variants]
      properties:
        date: {type: string, format: date}
        immature: {type: boolean, description: further rewards may be credited to these exposures}
        treated: {$ref: "#/components/schemas/V2DayFigures"}
        holdout: {$ref: "#/components/schemas/V2DayFigures"}
        variants:
          type: array
          description: held-out visitors included, and periods without a holdout, which `treated` leaves out
          items: {$ref: "#/components/schemas/V2VariantOfDay"}
    V2DayFigures:
      type: object
      required: [exposures, conversions, rate]
      properties: &exposures
        exposures: {type: integer, format: int64}
        conversions: {type: number, format: double}
        rate: {type: [number, "null"], format: double, description: "null without an exposure"}
    V2VariantOfDay:
      type: object
      required: [number, exposures, conversions, rate]
      properties:
        <<: *exposures
        number: {type: integer, format: int64, minimum: 1}
    V2ServeRequest:
      type: object
      required: [anonymous_id]
      properties:
        anonymous_id: {type: string, minLength: 1, maxLength: 255}
        context: {$ref: "#/components/schemas/V2Context"}
        dry_run: {type: boolean, default: false}
    V2BestVariantRequest:
      type: object
      required: [optimization_id, anonymous_id]
      properties:
        optimization_id: {type: string, minLength: 1, maxLength: 255}
        anonymous_id: {type: string, minLength: 1, maxLength: 255}
        context: {$ref: "#/components/schemas/V2Context"}
    V2Served:
      type: object
      required: [optimization_id, model_id, variant, variant_number, is_holdout, propensity, meta]
      properties:
        optimization_id: {type: string}
        model_id: {type: string}
        variant: {$ref: "#/components/schemas/V2Variant"}
        variant_number: {type: integer, format: int64, minimum: 1}
        is_holdout: {type: boolean}
        propensity: {type: number, format: double, minimum: 0, maximum: 1, description: "the chance of this variant for a visitor in this context, holdout included"}
        reward_token: {type: string, description: "with public_serve: what a page sends to …/reward for this visitor, once, within the conversion window"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2PageReward:
      type: object
      required: [token]
      properties:
        token: {type: string, description: reward_token of the serve}
        value: {type: number, format: double, description: "the amount, which a `numeric` reward needs. Absent or above 0 for a `bool` reward, which is always a conversion"}
    V2PageRewardAnswer:
      type: object
      required: [accepted, duplicate, meta]
      properties:
        accepted: {type: boolean}
        duplicate: {type: boolean, description: the token was used before}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2Exposures:
      type: object
      required: [events]
      properties:
        events:
          type: array
          minItems: 1
          maxItems: 500
          items: {$ref: "#/components/schemas/V2Exposure"}
    V2Exposure:
      type: object
      description: one that is not valid is an entry of the answer's rejected
      required: [anonymous_id, optimization_id, variant]
      properties:
        anonymous_id: {type: string, minLength: 1, maxLength: 255}
        optimization_id: {type: string, minLength: 1, maxLength: 255}
        variant: {$ref: "#/components/schemas/V2Variant"}
        context: {$ref: "#/components/schemas/V2Context"}
        timestamp: {type: [string, "null"], format: date-time, description: "now unless given; at most 24 hours ahead"}
        idempotency_key: {type: [string, "null"], minLength: 1, maxLength: 255}
    V2Rewards:
      type: object
      required: [events]
      properties:
        events:
          type: array
          minItems: 1
          maxItems: 500
          items: {$ref: "#/components/schemas/V2RewardEvent"}
    V2RewardEvent:
      type: object
      description: one that is not valid is an entry of the answer's rejected
      required: [anonymous_id, name]
      properties:
        anonymous_id: {type: string, minLength: 1, maxLength: 255}
        name: {type: string, minLength: 1, maxLength: 255}
        value: {type: [number, "null"], format: double, description: "1 unless given; at most 1e9 in magnitude. Above 0 for a `bool` reward, which is always a conversion. A `numeric` reward is rejected if this is null, or absent beside an unknown field"}
        timestamp: {type: [string, "null"], format: date-time, description: "now unless given; at most 24 hours ahead"}
        optimization_id: {type: [string, "null"], minLength: 1, maxLength: 255, description: every optimization with the reward unless given}
        idempotency_key: {type: [string, "null"], minLength: 1, maxLength: 255}
    V2Rejected:
      type: object
      required: [index, code, message]
      properties:
        index: {type: integer, format: int64, minimum: 0}
        code: {type: string, enum: [bad_request, forbidden, not_found, conflict, unavailable, internal]}
        message: {type: string, minLength: 1}
    V2Ingested:
      type: object
      required: [accepted, duplicates, rejected, meta]
      properties:
        accepted: {type: integer, format: int64}
        duplicates: {type: integer, format: int64}
        rejected:
          type: array
          items: {$ref: "#/components/schemas/V2Rejected"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2Model:
      type: object
      required: [id, model_type, status, training_data_config, created_at, updated_at]
      properties:
        id: {type: string}
        model_type: {type: string, enum: [mab, cmab]}
        status: {$ref: "#/components/schemas/V2ModelStatus"}
        training_data_config: {$ref: "#/components/schemas/V2TrainingDataConfig"}
        created_at: {$ref: "#/components/schemas/V2Time"}
        updated_at: {$ref: "#/components/schemas/V2Time"}
    V2ModelList:
      type: object
      required: [models, meta]
      properties:
        models: {type: array, items: {$ref: "#/components/schemas/V2Model"}}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2ModelDetail:
      type: object
      required: [id, model_type, status, training_data_config, created_at, updated_at, optimization_id, trained_at, in_sample_metrics, bias, error, meta]
      properties:
        id: {type: string}
        model_type: {type: string, enum: [mab, cmab]}
        status: {$ref: "#/components/schemas/V2ModelStatus"}
        training_data_config: {$ref: "#/components/schemas/V2TrainingDataConfig"}
        created_at: {$ref: "#/components/schemas/V2Time"}
        updated_at: {$ref: "#/components/schemas/V2Time"}
        optimization_id: {type: string}
        trained_at: {$ref: "#/components/schemas/V2TimeOrNull"}
        in_sample_metrics: {$ref: "#/components/schemas/V2MetricsOrNull"}
        bias: {type: [object, "null"], additionalProperties: {type: number, format: double}}
        error: {type: [string, "null"], description: why the last training failed}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2ModelDeleted:
      type: object
      required: [id, status, meta]
      properties:
        id: {type: string}
        status: {type: string, enum: [archived]}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2ColumnMapping:
      type: object
      description: |
        In which columns the fields are. Of queries, `anonymous_id` and `timestamp` are required and other fields are read only where they are mapped;
        in files a field that is not mapped is in the column of its own name. A design factor without a column is in the one of its name, and so is a context
        factor where there is one.
      properties:
        anonymous_id: {type: string, maxLength: 128}
        timestamp: {type: string, maxLength: 128}
        timestamp_unit: {type: string, enum: [s, ms, us, ns], default: ms, description: of times that are numbers}
        optimization_id: {type: string, maxLength: 128}
        idempotency_key: {type: string, maxLength: 128}
        variant_number: {type: string, maxLength: 128}
        design_factors: {type: object, additionalProperties: {type: string, maxLength: 128}}
        context_factors: {type: object, additionalProperties: {type: string, maxLength: 128}}
        is_holdout: {type: string, maxLength: 128}
        name: {type: string, maxLength: 128}
        value: {type: string, maxLength: 128}
    V2NewConnection:
      type: object
      required: [provider]
      properties:
        provider: {type: string, enum: [embedded, postgres, files]}
        config: {$ref: "#/components/schemas/AnyObject"}
    V2Connection:
      type: object
      required: [id, provider, config, has_credentials, created_at, meta]
      properties:
        id: {type: string}
        provider: {type: string, enum: [embedded, postgres, files]}
        config: {$ref: "#/components/schemas/AnyObject", description: without what is secret}
        has_credentials: {type: boolean}
        created_at: {$ref: "#/components/schemas/V2Time"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2ConnectionItem:
      type: object
      required: [id, provider, config, has_credentials, created_at]
      properties:
        id: {type: string}
        provider: {type: string, enum: [embedded, postgres, files]}
        config: {$ref: "#/components/schemas/AnyObject"}
        has_credentials: {type: boolean}
        created_at: {$ref: "#/components/schemas/V2Time"}
    V2ConnectionList:
      type: object
      required: [connections, meta]
      properties:
        connections:
          type: array
          items: {$ref: "#/components/schemas/V2ConnectionItem"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2Deleted:
      type: object
      required: [id, status, meta]
      properties:
        id: {type: string}
        status: {type: string, enum: [deleted]}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2ConnectionError:
      type: object
      required: [code, reason, message]
      properties:
        code: {type: string}
        reason: {type: string, description: "such as warehouse_unreachable, warehouse_refused, warehouse_timeout, warehouse_query, warehouse_data, warehouse_limit, warehouse_setup, credentials_key"}
        message: {type: string}
    V2ConnectionTest:
      type: object
      required: [connection_id, ok, error, duration_ms, meta]
      properties:
        connection_id: {type: string}
        ok: {type: boolean}
        error: {oneOf: [{$ref: "#/components/schemas/V2ConnectionError"}, {type: "null"}]}
        duration_ms: {type: integer, format: int64}
        optimizations:
          type: array
          description: "with `read`: the live optimizations, the newest first. Their errors and warnings do not change `ok`"
          items: {$ref: "#/components/schemas/V2OptimizationTest"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2OptimizationTest:
      type: object
      description: what a training would read, or why it would fail
      required: [id, name]
      properties:
        id: {type: string}
        name: {type: string}
        reading: {$ref: "#/components/schemas/V2Reading"}
        error: {$ref: "#/components/schemas/V2ConnectionError"}
    V2Reading:
      type: object
      description: "what became of the rows of a warehouse; the counts from `credited` to `out_of_time` add up to `reward_rows`; absent: no warehouse was read"
      required: [exposure_rows, exposures, reward_rows, credited, no_exposure, before_exposure, after_window, duplicates, other, out_of_time]
      properties:
        exposure_rows: {type: integer, format: int64, description: "rows of exposures that were read"}
        exposures: {type: integer, format: int64, description: "those that count; the rest are duplicates, of another optimization, too old or in the future"}
        reward_rows: {type: integer, format: int64, description: "rows of rewards that were read"}
        credited: {type: integer, format: int64, description: "rewards that are credited to an exposure"}
        no_exposure: {type: integer, format: int64, description: "rewards of visitors without an exposure"}
        before_exposure: {type: integer, format: int64, description: "rewards before their visitors' first exposures"}
        after_window: {type: integer, format: int64, description: "rewards after the conversion window"}
        duplicates: {type: integer, format: int64, description: "rewards with the idempotency key of an earlier one"}
        other: {type: integer, format: int64, description: "rows of another reward or optimization"}
        out_of_time: {type: integer, format: int64, description: "rewards that are too old or in the future"}
        warnings: {type: array, items: {type: string}, description: "what seems to be misread, and what to do; absent: nothing"}
    V2NewWarehouseMetric:
      type: object
      required: [name, sql, column_mapping]
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        kind: {type: string, enum: [exposures, reward], default: reward}
        optimization_id: {type: [string, "null"], minLength: 1, maxLength: 64, description: whose exposures they are}
        sql: {type: string, minLength: 1, maxLength: 32768}
        column_mapping: {$ref: "#/components/schemas/V2ColumnMapping"}
    V2WarehouseMetric:
      type: object
      required: [id, name, kind, optimization_id, sql, column_mapping, created_at, meta]
      properties:
        id: {type: string}
        name: {type: string}
        kind: {type: string, enum: [exposures, reward]}
        optimization_id: {type: [string, "null"]}
        sql: {type: string}
        column_mapping: {$ref: "#/components/schemas/V2ColumnMapping"}
        created_at: {$ref: "#/components/schemas/V2Time"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2WarehouseMetricItem:
      type: object
      required: [id, name, kind, optimization_id, sql, column_mapping, created_at]
      properties:
        id: {type: string}
        name: {type: string}
        kind: {type: string, enum: [exposures, reward]}
        optimization_id: {type: [string, "null"]}
        sql: {type: string}
        column_mapping: {$ref: "#/components/schemas/V2ColumnMapping"}
        created_at: {$ref: "#/components/schemas/V2Time"}
    V2WarehouseMetricList:
      type: object
      required: [metrics, meta]
      properties:
        metrics:
          type: array
          items: {$ref: "#/components/schemas/V2WarehouseMetricItem"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2Interval:
      type: object
      description: the posterior's mean and its central 95 % interval
      required: [mean, ci_lower, ci_upper]
      properties:
        mean: {type: number, format: double}
        ci_lower: {type: number, format: double}
        ci_upper: {type: number, format: double}
    V2IntervalOrNull:
      type: [object, "null"]
      required: [mean, ci_lower, ci_upper]
      properties:
        mean: {type: number, format: double}
        ci_lower: {type: number, format: double}
        ci_upper: {type: number, format: double}
    V2Metrics:
      type: object
      required: [historic_reward, expected_reward]
      properties:
        historic_reward: {type: number, format: double, description: the mean reward of what was learned from}
        expected_reward: {$ref: "#/components/schemas/V2Interval"}
    V2MetricsOrNull:
      type: [object, "null"]
      required: [historic_reward, expected_reward]
      properties:
        historic_reward: {type: number, format: double}
        expected_reward: {$ref: "#/components/schemas/V2Interval"}
    V2VariantState:
      type: object
      required: [number, variant, exposures, rewards, weight, prob_best, expected_reward]
      properties:
        number: {type: integer, format: int64, minimum: 1}
        variant: {$ref: "#/components/schemas/V2Variant"}
        exposures: {type: integer, format: int64}
        rewards: {type: number, format: double}
        weight: {type: number, format: double, description: as in the results of the optimization}
        prob_best: {type: number, format: double}
        expected_reward: {$ref: "#/components/schemas/V2IntervalOrNull"}
    V2ModelState:
      type: object
      required: [model_id, status, variants, meta]
      properties:
        model_id: {type: string}
        status: {$ref: "#/components/schemas/V2ModelStatus"}
        variants:
          type: array
          items: {$ref: "#/components/schemas/V2VariantState"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    V2Train:
      type: object
      properties:
        bias:
          type: [object, "null"]
          description: by design factor; 0 is plain Thompson sampling
          additionalProperties: {type: number, format: double, minimum: 0}
    V2Trained:
      type: object
      required: [model_id, status, in_sample_metrics, meta]
      properties:
        model_id: {type: string}
        status: {type: string, enum: [trained]}
        in_sample_metrics: {$ref: "#/components/schemas/V2Metrics"}
        reading: {$ref: "#/components/schemas/V2Reading"}
        meta: {$ref: "#/components/schemas/V2Meta"}
    UpgradeRequest:
      type: object
      properties:
        createExperiment: {type: boolean, default: false, description: "make an experiment of the two models too, a draft with half of the customers for each"}
    EvolutionThresholds:
      type: object
      required: [bayesianSamples, bayesianAuc, logisticSamples, logisticAuc, gradientBoostedSamples, gradientBoostedAuc]
      properties:
        bayesianSamples: {type: integer, format: int64, minimum: 0}
        bayesianAuc: {type: number, format: double, minimum: 0, maximum: 1}
        logisticSamples: {type: integer, format: int64, minimum: 0}
        logisticAuc: {type: number, format: double, minimum: 0, maximum: 1}
        gradientBoostedSamples: {type: integer, format: int64, minimum: 0}
        gradientBoostedAuc: {type: number, format: double, minimum: 0, maximum: 1}
    EvolutionConfig:
      type: object
      description: the model's evolutionConfig with its defaults
      required: [autoEvolve, currentTier, targetTier, skipTiers, thresholds]
      properties:
        autoEvolve: {type: boolean, description: "the model is upgraded by itself, once, when it is ready after a training"}
        currentTier: {type: string}
        targetTier: {type: string, enum: [scorecard, bayesian, logistic_regression, gradient_boosted]}
        skipTiers: {type: boolean, description: whether it goes to its target at once}
        thresholds: {$ref: "#/components/schemas/EvolutionThresholds"}
    EvolutionEvidence:
      type: object
      required: [samplesRequired, samplesActual, aucRequired, aucActual]
      properties:
        samplesRequired: {type: integer, format: int64, minimum: 0}
        samplesActual: {type: integer, format: int64, minimum: 0}
        aucRequired: {type: number, format: double, minimum: 0, maximum: 1}
        aucActual: {type: number, format: double, description: 0 where it is not known}
    EvolutionProgress:
      type: object
      description: "null where there is nothing to go to"
      required: [nextTier, progressPct, readyToEvolve, details]
      properties:
        nextTier: {type: string, enum: [scorecard, bayesian, logistic_regression, gradient_boosted]}
        progressPct: {type: integer, minimum: 0, maximum: 100}
        readyToEvolve: {type: boolean}
        details: {$ref: "#/components/schemas/EvolutionEvidence"}
    EvolutionStep:
      type: object
      required: [version, modelType, metrics, trainingSamples, reason, createdAt]
      properties:
        version: {type: integer, format: int64, minimum: 1}
        modelType: {type: string}
        metrics: {$ref: "#/components/schemas/AnyObject"}
        trainingSamples: {type: integer, format: int64, minimum: 0}
        reason: {type: string, enum: [train, reset, evolve, restore]}
        createdAt: {$ref: "#/components/schemas/Time"}
    Evolution:
      type: object
      required: [modelId, modelKey, currentModelType, evolutionConfig, progress, timeline, upgradedFrom, upgradedTo]
      properties:
        modelId: {type: string}
        modelKey: {type: string}
        currentModelType: {type: string}
        evolutionConfig: {$ref: "#/components/schemas/EvolutionConfig"}
        progress: {oneOf: [{$ref: "#/components/schemas/EvolutionProgress"}, {type: "null"}]}
        timeline:
          type: array
          description: "the model's versions, newest first"
          items: {$ref: "#/components/schemas/EvolutionStep"}
        upgradedFrom: {type: [string, "null"], description: id of the model that this one was made of}
        upgradedTo: {type: [string, "null"], description: id of the newest model that was made of this one}
    AuditEntry:
      type: object
      required: [id, action, entityType, entityId, entityName, before, after, actor, keyId, tenantId, requestId, timestamp, prevHash, integrityHash]
      properties:
        id: {type: string, description: its place in the tenant's log}
        action: {type: string, example: transition}
        entityType: {type: string, example: algorithmModel}
        entityId: {type: string}
        entityName: {type: string}
        before: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}], description: the members that differ as they were; of something deleted those that were set; null where there was nothing}
        after: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}], description: the members that differ as they are; of something new those that are set; null where nothing is left}
        actor: {type: string, description: who the client says it was; else the name of the key}
        keyId: {type: string, description: "the key that it was done with; operator, or the part of the engine that did it"}
        tenantId: {type: string, description: empty in the operator's own log}
        requestId: {type: string}
        timestamp: {$ref: "#/components/schemas/Time"}
        prevHash: {type: string, pattern: "^[0-9a-f]{64}$"}
        integrityHash: {type: string, pattern: "^[0-9a-f]{64}$", description: "SHA-256 of the entry's canonical form, which has prevHash"}
    ErrorBody:
      type: object
      required: [code, message, status, requestId]
      properties:
        code:
          type: string
          enum: [BAD_REQUEST, UNAUTHORIZED, FORBIDDEN, NOT_FOUND, METHOD_NOT_ALLOWED, REQUEST_TIMEOUT, CONFLICT, PAYLOAD_TOO_LARGE, UNSUPPORTED_MEDIA_TYPE, UNPROCESSABLE, RATE_LIMITED, HEADER_TOO_LARGE, INTERNAL, UNAVAILABLE, INDETERMINATE]
        message: {type: string, minLength: 1}
        reason: {type: string, description: a refinement for programs}
        status: {type: integer, minimum: 400, maximum: 599}
        requestId: {type: string, minLength: 1}
        details:
          type: array
          items: {$ref: "#/components/schemas/Problem"}
    Error:
      type: object
      required: [error]
      properties:
        error: {$ref: "#/components/schemas/ErrorBody"}
        status: {type: string, enum: [insufficient_data], description: of a bulk training that had too little to learn from}
        rollbackGuardBreaches: {$ref: "#/components/schemas/Breaches"}
    Problem:
      type: object
      required: [path, message]
      properties:
        path: {type: string, description: "of the field, such as offers[3].id"}
        message: {type: string}
    EntryError:
      type: object
      required: [code, message]
      properties:
        code: {type: string}
        message: {type: string}
        reason: {type: string}
        details:
          type: array
          description: the fields at fault
          items: {$ref: "#/components/schemas/Problem"}
    Empty: {type: object, description: no field is wanted, additionalProperties: true}
    Time: {type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{3}Z$', description: RFC 3339 in UTC with milliseconds}
    TimeOrNull: {type: [string, "null"], pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{3}Z$'}
    Pagination:
      type: object
      required: [total, hasMore, limit, cursor]
      properties:
        total: {type: [integer, "null"], format: int64}
        hasMore: {type: boolean}
        limit: {type: integer, format: int64}
        cursor: {type: [string, "null"]}
    Attributes:
      type: [object, "null"]
      description: |
        Features by name: numbers, texts (at most 4096 characters) and booleans; nested objects are addressed with dots, at most 8
        deep with this one; arrays of strings are sets; null is missing. At most 500 fields, names of at most 255 characters. A name that is there
        twice, also by dots, is refused. No model learns a field with "=" in its name.
      additionalProperties: true
      examples: [{credit_score: 760, income: 95000, segment: Gold, address: {city: Bern}, interests: [travel, music]}]
    ModelType: {type: string, enum: [scorecard, bayesian, logistic_regression, gradient_boosted, thompson_bandit, epsilon_greedy, neural_cf, online_learner, external_endpoint, contextual_bandit]}
    ModelStatus: {type: string, enum: [draft, active, paused, archived]}
    LearningFilter:
      type: object
      description: narrows the outcomes that the model learns from; an empty list permits all
      properties:
        offerIds: {type: [array, "null"], items: {type: string}}
        categoryIds: {type: [array, "null"], items: {type: string}}
        channelIds: {type: [array, "null"], items: {type: string}}
        modelIdOnly: {type: boolean, description: only outcomes that name this model}
        families: {type: [array, "null"], items: {type: string}, description: "families whose decisions the model learns from besides its own family's; * is all"}
    LearningReward:
      type: object
      description: how the model learns from decisions
      properties:
        window: {type: [string, "null"], description: "how long outcomes may follow a decision, 1s to 168h; in an active experiment the longest of its models applies. Default: 1h"}
        silence: {type: [string, "null"], enum: [negative, ignore, null], description: "negative: a decision without a labelled outcome at the end of its window is learned as a negative; the bandits count it as one before, as soon as successes usually come, until an outcome takes its place. It is a negative of one of the offers that had an impression, else of the first. Default: negative for contextual_bandit, ignore for all others"}
    LearningConfig:
      type: object
      maxProperties: 100
      description: how the model learns; a member that is not listed is refused
      properties:
        autoLearn: {type: boolean, description: "bayesian: learn from every outcome; bandits and online_learner always do"}
        filter: {$ref: "#/components/schemas/LearningFilter"}
        firstContact: {type: [string, "null"], enum: [zero, missing, null], description: "what the inputs impressions, positives and negatives of interactionFeatures are without a history. A model without it has missing. The engine sets zero when a model first gets one of these inputs, except for a scorecard, an external_endpoint, and a state that was learned elsewhere. A change that leaves it out keeps it. Train again after you change it"}
        reward: {$ref: "#/components/schemas/LearningReward"}
        learnMode: {type: string, enum: ["", manual, none, continuous, scheduled], description: "scheduled: the leader trains the model again by learnSchedule; continuous: it trains a contextual_bandit after each batch of 100 or more successes in a row, at most once an hour; the others say that training is asked for"}
        adaptive: {type: string, enum: ["off", ladder, blend], description: "off, the default: no change of the score; ladder: an offer's observed rate replaces the score as evidence comes; blend: the score is corrected by it. A new model's evidence starts from the recorded outcomes; where adaptive is switched on later, from the outcomes since, unless the model learns from every outcome"}
        maxEvidenceRows: {type: integer, format: int64, minimum: 1, maximum: 1000000, description: "offers, categories and channels that are counted one by one, each. Default: 10000"}
        smoothingWeight: {type: number, format: double, minimum: 0.001, maximum: 1000000, description: "outcomes that a prior counts for. Default: 10"}
        evidenceHalfLifeDays: {type: [number, "null"], format: double, minimum: 0, maximum: 36500, description: "in which evidence loses half its weight; null or 0: never"}
        learnSchedule: {type: [string, "null"], maxLength: 1000, description: "minute, hour, day of month, month, day of week, in UTC, such as 0 3 * * *; or @hourly, @daily, @weekly, @monthly, @yearly, @every 90m (a minute at least). Counted from the last training or change of the model. Refused without a learnMode. Default: @daily"}
    FreeObject: {type: object, maxProperties: 100, additionalProperties: true}
    AnyObject: {type: object, description: members by name, additionalProperties: true}
    ModelConfig:
      type: object
      additionalProperties: true
      maxProperties: 100
      description: |
        What a model type can be configured with. A key that the type does not have is refused.

        **scorecard**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `baseScore` | `50` | a number | points before the rules |
        | `bins` | `[]` | up to 1000 with the rules | `{field, bins: [{min?, max?, value?, points}]}`: points of the bin a value falls into |
        | `maxScore` | `100` | a number over minScore | most points |
        | `minScore` | `0` | a number | least points |
        | `normalization` | `"sigmoid"` | "sigmoid" or "linear" | how points become a score in 0 to 1 |
        | `rules` | `[]` | up to 1000 with the bins | `{id?, field, operator, value, points, description?}`: points where the field meets the condition |

        **bayesian**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `binEdges` | `{}` | up to 1000 ascending numbers for each field | inner edges of the bins of numeric fields; the others get quantiles |
        | `calibrate` | `true` | true or false | whether a training corrects scores that are too sure of themselves |
        | `laplaceSmoothingAlpha` | `1` | 1e-09 to 1e+06 | outcomes of each class that every value starts with; with `smoothing: prior`, of the rarer class |
        | `maxCategories` | `1000` | 1 to 10000 | categories of a field that count; later ones do not |
        | `smoothing` | `"laplace"` | "laplace" or "prior" | where a new or rare value starts: at 50 %, or at the mean rate. Use `prior` where successes are rare: `laplace` scores such values far too high |

        **logistic_regression**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `batchSize` | `32` | 1 to 65536 | rows of a step |
        | `crosses` | `"offer"` | "offer" or up to 100 pairs of fields | pairs of inputs that have weights of their own, so that offers are ranked by customer: the offer with every other input once there are two offers, the pairs listed, or none: `[]` |
        | `epochs` | `30` | 1 to 10000 | passes over the rows, at most: a training stops when held-out rows no longer gain. If not set, it goes on to 480 while they clearly gain |
        | `l1` | `0` | 0 to 1e+06 | penalty on the magnitude of weights; it makes weights 0 |
        | `l2` | `0` | 0 to 1e+06 | penalty on the square of weights |
        | `learningRate` | `0.05` | 1e-09 to 10 | step of a training |
        | `seed` |  | 0 to 9007199254740991 | starts the random numbers of a training; each training has its own without it |

        **gradient_boosted**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `featureFraction` | `1` | 1e-06 to 1 | share of the inputs that each tree may use |
        | `learningRate` | `0.1` | 1e-06 to 1 | share of each tree's correction that is taken |
        | `minDataInLeaf` | `20` | 1 to 1000000 | rows of a leaf, at least |
        | `numLeaves` | `31` | 2 to 4096 | leaves of a tree, at most; 1000000 of all trees |
        | `numTrees` | `100` | 1 to 10000 | trees |
        | `seed` |  | 0 to 2147483647 | starts the random numbers of a training; each training has its own without it |

        **thompson_bandit**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `bootstrap` | `{}` | up to maxArms offers | `{offerId: {rate, weight}}`: where offers start that are known from elsewhere |
        | `discount` | `1` | 1e-06 to 1 | share of the evidence that is left after a day |
        | `maxArms` | `10000` | 1 to 1000000 | offers with evidence of their own; beyond it those idle longest make room |
        | `priorAlpha` | `1` | 1e-09 to 1e+12 | successes that an offer starts with |
        | `priorBeta` | `1` | 1e-09 to 1e+12 | failures that an offer starts with |

        **epsilon_greedy**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `decayRate` | `0` | 0 to 1e+06 | how fast exploration fades: epsilon / (1 + decayRate·outcomes) |
        | `epsilon` | `0.1` | 0 to 1 | share of the decisions that explore |
        | `maxArms` | `10000` | 1 to 1000000 | offers with evidence of their own; beyond it those idle longest make room |

        **neural_cf**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `batchSize` | `32` | 1 to 16384 | rows of a step |
        | `embeddingDim` | `16` | 1 to 256 | numbers that describe a customer, and an offer |
        | `epochs` | `30` | 1 to 1000 | passes over the rows, at most |
        | `hiddenUnits` | `32` | 1 to 1024 | width of the hidden layer |
        | `l2` | `15` | 0 to 1e+06 | penalty on the square of the numbers |
        | `learningRate` | `0.15` | 1e-09 to 10 | step of a training |
        | `maxCustomers` | `200000` | 1 to 1000000 | customers with numbers of their own; the others count as the average one |
        | `seed` |  | 0 to 9007199254740991 | starts the random numbers of a training; each training has its own without it |

        **online_learner**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `biasLearningRate` |  | 1e-09 to 10 | step of the bias; without it that of the weights. Use 0.5 with ftrl where successes are rare: otherwise new offers, and new or missing categories, score too high |
        | `crosses` | `"offer"` | "offer" or up to 100 pairs of fields | pairs of inputs that have weights of their own, so that offers are ranked by customer: the offer with every other input once there are two offers, the pairs listed, or none: `[]` |
        | `l1` | `0` | 0 to 1e+06 | ftrl's penalty on the magnitude of weights |
        | `l2` | `0` | 0 to 1e+06 | ftrl's penalty on the square of weights |
        | `learningRate` | `0.05` | 1e-09 to 10 | step of an outcome; 0.01 for sgd, 0.02 for adagrad. A change leaves the learned weights as they are; so does one of `l1` or `l2`, until a training |
        | `normalize` | `true` | true or false | whether numbers are standardised and categories learned; false by default for a state of given weights |
        | `optimizer` | `"ftrl"` | "sgd", "adagrad" or "ftrl" | how weights move; "sgd" by default without normalize |

        **external_endpoint**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `auth` | `{}` | `{token}` | bearer token, never shown again |
        | `endpoint` |  | an https URL | required: where scores are asked for |
        | `fallbackScore` | `0.5` | 0 to 1 | score where no answer comes |
        | `responseMapping` | `{}` | `{scoresPath, offerIdField, scoreField}` | where an answer has its scores, by default `{scores: [{offerId, score}]}` |
        | `timeoutMs` | `3000` | 1 to 30000 | time for an answer |

        **contextual_bandit**

        | key | default | range | meaning |
        | --- | --- | --- | --- |
        | `exploration` | `1` | 0 to 10 | how much is explored; 0 takes what is expected to be best |
        | `maxOffers` | `10000` | 1 to 1000000 | offers with weights of their own; beyond it those idle longest make room |
    Predictor:
      type: object
      required: [field]
      properties:
        field: {type: string, minLength: 1, maxLength: 255}
        selected: {type: boolean}
        importance: {type: number, format: double}
    Predictors:
      type: array
      maxItems: 500
      items:
        oneOf:
          - {type: string, minLength: 1, maxLength: 255}
          - {$ref: "#/components/schemas/Predictor"}
    ModelCreate:
      type: object
      required: [key, name, modelType]
      properties:
        key: {type: string, minLength: 1, maxLength: 255, description: unique in the tenant}
        name: {type: string, minLength: 1, maxLength: 255}
        modelType: {$ref: "#/components/schemas/ModelType"}
        description: {type: string, maxLength: 4096}
        status: {$ref: "#/components/schemas/ModelStatus"}
        family: {type: string, minLength: 1, maxLength: 255, description: the name unless given}
        config: {oneOf: [{$ref: "#/components/schemas/ModelConfig"}, {type: "null"}]}
        targetField: {type: [string, "null"], maxLength: 255}
        targetSchemaKey: {type: [string, "null"], maxLength: 255}
        predictors: {oneOf: [{$ref: "#/components/schemas/Predictors"}, {type: "null"}]}
        metrics: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}]}
        metricsHistory: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/AnyObject"}}
        modelState: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}]}
        learningConfig: {$ref: "#/components/schemas/LearningConfig"}
        outcomeWeights: {$ref: "#/components/schemas/OutcomeWeights"}
        interactionFeatures: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}], description: "`features` names what the customer did with the offer before, as inputs: impressions, positives, negatives, positiveRate, daysSinceContact. Not for a contextual_bandit. They count the outcomes of all families, so a limited key cannot add one (403)"}
        evolutionConfig: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}], description: "`autoEvolve` (false), `targetTier` (gradient_boosted), `skipTiers` (false) and `thresholds` (100, 1000 and 5000 samples), as in EvolutionConfig"}
    TimeWindow: {type: object, description: the last day, properties: {from: {$ref: "#/components/schemas/Time"}, to: {$ref: "#/components/schemas/Time"}}}
    PredictorBin:
      type: object
      required: [kind, name, samples, positives, propensity, share, recent]
      properties:
        kind: {type: string, enum: [range, value, other, missing]}
        name: {type: string}
        from: {type: number, format: double, description: inclusive}
        to: {type: number, format: double, description: exclusive}
        samples: {type: integer, format: int64}
        positives: {type: integer, format: int64}
        propensity: {type: number, format: double, description: "the rate of positives, shrunk to the overall rate by 10 rows of it"}
        share: {type: number, format: double, description: of the training rows}
        recent: {type: integer, format: int64, description: rows of the last day}
        recentShare: {type: [number, "null"], format: double, description: "of the rows of the last day; null: there are none"}
    StrongestOffer:
      type: object
      description: of the offers whose outcomes clearly depend on the input (a G-test at four standard errors that allows for returning customers), the one with the greatest AUC above 0.5; absent if there is none. A rare value can decide an offer with an AUC close to 0.5
      required: [offerId, auc]
      properties:
        offerId: {type: string}
        auc: {type: number, format: double}
    PredictorFigures:
      type: object
      required: [field, kind, auc, samples, missingRate, psi, bins]
      properties:
        field: {type: string}
        member: {type: string, description: "of a set, the member whose presence this is about"}
        kind: {type: string, enum: [number, category, boolean, member, set, unknown]}
        auc: {type: number, format: double, description: "of the bins' propensities, ordered by one half of the rows and measured on the other, both ways"}
        ofOffer: {type: boolean, description: "it is the offer's id or category, or an attribute of the offer in most rows. The model chooses the offers, so its psi opens no alert; absent: false"}
        aucWithinOffers: {type: number, format: double, description: "with several offers: the mean AUC in the rows of each of the 50 most frequent ones. It sees an input that speaks for one offer and against another; auc does not"}
        strongestOffer: {$ref: "#/components/schemas/StrongestOffer"}
        rankAuc: {type: number, format: double, description: "of a number's values: above 0.5 high values go with positive outcomes"}
        samples: {type: integer, format: int64, description: rows that have a value}
        missingRate: {type: number, format: double}
        psi: {type: [number, "null"], format: double, description: null when the model was never trained or a window has too few rows}
        importance: {type: number, format: double, description: as configured}
        bins:
          type: array
          items: {$ref: "#/components/schemas/PredictorBin"}
    PredictorReport:
      type: object
      required: [modelId, sampleCount, positives, positiveRate, trainedAt, window, recentCount, truncated, predictors, sampledFraction]
      properties:
        modelId: {type: string}
        sampleCount: {type: integer, format: int64, description: "rows up to trainedAt, or all when there was no training. After a restore, trainedAt is that of the restored version"}
        positives: {type: integer, format: int64}
        positiveRate: {type: number, format: double}
        trainedAt: {$ref: "#/components/schemas/TimeOrNull"}
        window: {$ref: "#/components/schemas/TimeWindow"}
        recentCount: {type: integer, format: int64, description: rows of the last day}
        truncated: {type: boolean, description: there are more predictors than the report may hold}
        sampledFraction: {type: number, format: double, description: "share of the interactions that was read, 1 for all"}
        predictors:
          type: array
          description: the greatest AUC first
          items: {$ref: "#/components/schemas/PredictorFigures"}
    ResetOfferRequest:
      type: object
      properties:
        action: {type: [string, "null"], enum: [reset, pause, resume, "", null], default: reset}
        scope: {type: [string, "null"], enum: [offer, category, channel, global, "", null], default: offer}
        scopeId: {type: [string, "null"], maxLength: 255, description: "the offer, category or channel; required but for global"}
        offerId: {type: [string, "null"], maxLength: 255}
        categoryId: {type: [string, "null"], maxLength: 255}
        channelId: {type: [string, "null"], maxLength: 255}
        resetTo: {type: [string, "null"], enum: [category_prior, global_prior, zero, "", null], default: category_prior}
        reason: {type: [string, "null"], maxLength: 4096, description: for the audit}
    Adaptation:
      type: object
      required: [modelId, scope, scopeId, action, resetTo, previousEvidence, newPrior, paused, reason]
      properties:
        modelId: {type: string}
        scope: {type: string}
        scopeId: {type: string}
        action: {type: string}
        resetTo: {type: string}
        previousEvidence: {type: number, format: double, description: what the scope had}
        newPrior: {type: number, format: double, description: "the rate that the scope starts from, or its present rate when it was paused or resumed"}
        paused: {type: boolean, description: the scope is paused now}
        reason: {type: string}
    Evidence:
      type: object
      required: [scope, positives, negatives, evidence, rate, ciLower, ciUpper, maturity, paused, updatedAt]
      properties:
        scope: {type: string, enum: [offer, category, channel, global]}
        scopeId: {type: string}
        categoryId: {type: string, description: that the offer had last}
        positives: {type: number, format: double}
        negatives: {type: number, format: double}
        evidence: {type: number, format: double, description: their sum}
        rate: {type: number, format: double, description: 0.5 without evidence}
        ciLower: {type: number, format: double, description: "Wilson, 95 %"}
        ciUpper: {type: number, format: double}
        maturity: {type: string, enum: [cold, immature, maturing, mature], description: "from 0, 1, 50 and 200 on"}
        paused: {type: boolean}
        meanScore: {type: number, format: double, description: "blend: the model's mean score on the outcomes"}
        updatedAt: {$ref: "#/components/schemas/TimeOrNull"}
    ImportRequest:
      type: object
      required: [format, model]
      properties:
        format: {type: string, enum: [praetor, lightgbm_text, lightgbm_json, xgboost_json, pmml]}
        model: {description: "an object, of lightgbm_text and pmml a string", type: [object, string], additionalProperties: true}
        formatVersion: {type: integer, format: int64, description: "of a document of /export, which is the body as it is"}
        modelState: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}], description: "of such a document"}
        versions: {type: array, items: {$ref: "#/components/schemas/AnyObject"}, description: "of such a document"}
        key: {type: string, minLength: 1, maxLength: 255}
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: string, maxLength: 4096}
        status: {$ref: "#/components/schemas/ModelStatus"}
        family: {type: string, minLength: 1, maxLength: 255}
        config: {oneOf: [{$ref: "#/components/schemas/ModelConfig"}, {type: "null"}]}
        targetField: {type: [string, "null"], maxLength: 255}
        targetSchemaKey: {type: [string, "null"], maxLength: 255}
        predictors: {oneOf: [{$ref: "#/components/schemas/Predictors"}, {type: "null"}]}
        learningConfig: {$ref: "#/components/schemas/LearningConfig"}
        outcomeWeights: {$ref: "#/components/schemas/OutcomeWeights"}
        interactionFeatures: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}]}
        evolutionConfig: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}]}
    ModelUpdate:
      type: object
      description: what is not given stays as it is. So does an array or an object that is null, which some generated clients send for it; only learningConfig must not be null
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: string, maxLength: 4096}
        status: {$ref: "#/components/schemas/ModelStatus"}
        family: {type: string, minLength: 1, maxLength: 255}
        config: {oneOf: [{$ref: "#/components/schemas/ModelConfig"}, {type: "null"}]}
        targetField: {type: string, maxLength: 255, description: "empty: none"}
        targetSchemaKey: {type: string, maxLength: 255, description: "empty: none"}
        predictors: {oneOf: [{$ref: "#/components/schemas/Predictors"}, {type: "null"}]}
        metrics: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}]}
        modelState: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}]}
        learningConfig: {$ref: "#/components/schemas/LearningConfig"}
        outcomeWeights: {$ref: "#/components/schemas/OutcomeWeights"}
        interactionFeatures: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}]}
        evolutionConfig: {oneOf: [{$ref: "#/components/schemas/FreeObject"}, {type: "null"}]}
    ResetLearning:
      type: object
      properties:
        input: {type: string, minLength: 1, maxLength: 255, description: "the input to forget, such as income; all of the model without it"}
    OutcomeWeights:
      type: [object, "null"]
      maxProperties: 100
      additionalProperties: {type: number, format: double, minimum: -1000000, maximum: 1000000}
      description: weight by outcome key, from -1000000 to 1000000; the sign is the label, the magnitude scales the update, 0 ignores; an outcome that is not named counts +1 when it is positive, -1 when negative and 0 when neutral
    Model:
      type: object
      required: [id, key, name, description, modelType, status, version, trainingSamples, config, targetField, targetSchemaKey, predictors, metrics, metricsHistory, learningConfig, outcomeWeights, interactionFeatures, evolutionConfig, registryStatus, family, lastTrainedAt, createdAt, updatedAt]
      properties: &model
        id: {type: string}
        key: {type: string}
        name: {type: string}
        description: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        status: {$ref: "#/components/schemas/ModelStatus"}
        version: {type: integer, format: int64, minimum: 0}
        trainingSamples: {type: integer, format: int64, minimum: 0}
        config: {$ref: "#/components/schemas/ModelConfig"}
        targetField: {type: [string, "null"]}
        targetSchemaKey: {type: [string, "null"]}
        predictors: {$ref: "#/components/schemas/Predictors"}
        metrics: {$ref: "#/components/schemas/AnyObject"}
        metricsHistory: {type: array, items: {$ref: "#/components/schemas/AnyObject"}}
        learningConfig: {$ref: "#/components/schemas/AnyObject"}
        outcomeWeights: {$ref: "#/components/schemas/OutcomeWeights"}
        interactionFeatures: {$ref: "#/components/schemas/AnyObject"}
        evolutionConfig: {$ref: "#/components/schemas/AnyObject"}
        registryStatus: {$ref: "#/components/schemas/RegistryStatus"}
        family: {type: string}
        fault: {$ref: "#/components/schemas/Fault"}
        lastTrainedAt: {$ref: "#/components/schemas/TimeOrNull"}
        createdAt: {$ref: "#/components/schemas/Time"}
        updatedAt: {$ref: "#/components/schemas/Time"}
    ModelDetail:
      type: object
      required: [id, key, name, modelType, status, version, versions]
      properties:
        <<: *model
        modelState: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}], description: only with include=modelState; null where the model type keeps none}
        versions:
          type: array
          items: {$ref: "#/components/schemas/Version"}
    Version:
      type: object
      required: [version, modelType, metrics, trainingSamples, reason, createdAt]
      properties:
        version: {type: integer, format: int64}
        modelType: {$ref: "#/components/schemas/ModelType"}
        metrics: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}]}
        trainingSamples: {type: integer, format: int64}
        reason: {type: string, enum: [train, reset, evolve, restore]}
        createdAt: {$ref: "#/components/schemas/Time"}
    Registration:
      type: object
      required: [status, family]
      properties:
        status: {$ref: "#/components/schemas/RegistryStatus"}
        family: {type: string}
        promotedAt: {$ref: "#/components/schemas/TimeOrNull"}
        promotedBy: {type: [string, "null"]}
        previousStatus: {$ref: "#/components/schemas/RegistryStatus"}
        metricsAtPromotion: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}]}
    RegistryEntry:
      type: object
      required: [modelId, modelName, modelType, registry]
      properties:
        modelId: {type: string}
        modelName: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        registry: {$ref: "#/components/schemas/Registration"}
    RollbackThresholds:
      type: object
      properties:
        maxAucDrop: {type: number, format: double, minimum: 0, default: 0.05, description: relative to the champion's}
        maxPsi: {type: number, format: double, minimum: 0, default: 0.25}
        maxErrorRate: {type: number, format: double, minimum: 0, default: 0.02}
        maxLogLossRise: {type: number, format: double, minimum: 0, default: 0.1, description: relative to the champion's}
        maxMiscalibration: {type: number, format: double, minimum: 0, default: 0.25, description: "how much more the mean score may be off the positive rate than the champion's, relatively"}
    TransitionRequest:
      type: object
      required: [status]
      properties:
        status: {$ref: "#/components/schemas/RegistryStatus"}
        actor: {type: [string, "null"], maxLength: 255, description: who asks; the name of the key unless given}
        metricsSnapshot: {type: [object, "null"], maxProperties: 600, additionalProperties: {type: number, format: double}, description: "metrics to record with the change, such as auc, errorRate and psi.<feature>"}
        bypassRollbackGuard: {type: boolean, default: false, description: true permits what the rollback guard would refuse; the answer has the breaches}
        rollbackThresholds: {$ref: "#/components/schemas/RollbackThresholds"}
    TransitionResult:
      type: object
      required: [modelId, previousStatus, newStatus]
      properties:
        modelId: {type: string}
        previousStatus: {$ref: "#/components/schemas/RegistryStatus"}
        newStatus: {$ref: "#/components/schemas/RegistryStatus"}
        demotedChampionId: {type: string, description: "the champion before, now a challenger"}
        rollbackGuardBreaches: {$ref: "#/components/schemas/Breaches"}
    Breach:
      type: object
      required: [signal, value, threshold]
      properties:
        signal: {type: string, description: "auc, logLoss, calibration, errorRate or psi.<feature>"}
        value: {type: number, format: double, description: "of auc the relative drop, of logLoss and calibration the relative rise"}
        threshold: {type: number, format: double}
    Breaches:
      type: array
      minItems: 1
      items: {$ref: "#/components/schemas/Breach"}
    RegistryStatus: {type: string, enum: [draft, challenger, champion, archived]}
    Champion:
      type: object
      required: [modelId, key, name, modelType, status, version, promotedAt, promotedBy, metricsAtPromotion]
      properties:
        modelId: {type: string}
        key: {type: string}
        name: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        status: {$ref: "#/components/schemas/ModelStatus"}
        version: {type: integer, format: int64}
        promotedAt: {$ref: "#/components/schemas/TimeOrNull"}
        promotedBy: {type: [string, "null"]}
        metricsAtPromotion: {oneOf: [{$ref: "#/components/schemas/AnyObject"}, {type: "null"}]}
    FamilyMember:
      type: object
      required: [modelId, key, name, modelType, registryStatus]
      properties:
        modelId: {type: string}
        key: {type: string}
        name: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        registryStatus: {$ref: "#/components/schemas/RegistryStatus"}
    Family:
      type: object
      required: [family, champion, members]
      properties: &family
        family: {type: string}
        champion: {oneOf: [{$ref: "#/components/schemas/Champion"}, {type: "null"}]}
        members:
          type: array
          description: the newest first
          minItems: 1
          items: {$ref: "#/components/schemas/FamilyMember"}
    ChampionChange:
      type: object
      required: [at, change, modelId, modelKey, previousStatus, newStatus, actor]
      properties:
        at: {$ref: "#/components/schemas/Time"}
        change: {type: string, enum: [transition, displaced, joined, left, deleted], description: "transition: asked for here; displaced: a champion whose place another took; the others: a champion that came from another family, went to one, or was deleted"}
        modelId: {type: string}
        modelKey: {type: string}
        previousStatus: {$ref: "#/components/schemas/RegistryStatus"}
        newStatus: {$ref: "#/components/schemas/RegistryStatus"}
        actor: {type: string}
    FamilyDetail:
      type: object
      required: [family, champion, members, history]
      properties:
        <<: *family
        history:
          type: array
          maxItems: 100
          description: the newest first
          items: {$ref: "#/components/schemas/ChampionChange"}
    RestoreRequest:
      type: object
      required: [version]
      properties:
        version: {type: integer, format: int64, minimum: 1}
    ScoreRequest:
      type: object
      properties: &scoreRequest
        attributes: {$ref: "#/components/schemas/Attributes"}
        context: {$ref: "#/components/schemas/Attributes"}
        offerId: {type: [string, "null"], maxLength: 255, description: "the offer to score; an input of the models that rank offers"}
        offerAttributes: {$ref: "#/components/schemas/Attributes"}
        categoryId: {type: [string, "null"], maxLength: 255, description: "of the offer; by default the category of its last outcome"}
        channelId: {type: [string, "null"], maxLength: 255, description: "not an input of a contextual_bandit: send it as an attribute or in the context too"}
        customerId: {type: [string, "null"], maxLength: 255}
        decisionId: {type: [string, "null"], maxLength: 255, description: "the client's own name of the decision, for its outcomes to name; in the answer again"}
    Explanation: # one object: a generated Java client cannot choose among three
      type: object
      description: "of a scorecard: rule, matched, points and contribution. Of a bandit's arm: offerId, score, mean, lower, upper and propensity. Otherwise field and contribution"
      properties:
        field: {type: string}
        contribution: {type: number, format: double, description: "to the log-odds; of a rule, the points again"}
        rule: {type: string, description: a rule or bin of a scorecard}
        matched: {type: boolean}
        points: {type: number, format: double}
        offerId: {type: string}
        score: {type: number, format: double, description: the draw}
        mean: {type: number, format: double}
        lower: {type: number, format: double}
        upper: {type: number, format: double}
        propensity: {type: number, format: double}
    Score:
      type: object
      required: [score]
      properties: &score
        score: {type: number, format: double, minimum: 0, maximum: 1}
        confidence: {type: number, format: double, minimum: 0, maximum: 1, description: bayesian}
        rawScore: {type: number, format: double, description: points of a scorecard}
        rawMargin: {type: number, format: double, description: margin of a tree ensemble}
        baseline: {type: number, format: double, description: "with explanations other than a bandit's: where they start; with all contributions it adds up to the log-odds of the score (of modelScore, where there is one), of a tree ensemble to rawMargin, of a scorecard to rawScore before its bounds"}
        degraded: {type: boolean, description: "external_endpoint: true when the score is the fallback, because the endpoint gave none, or was clamped from more than 0.01 outside 0 to 1"}
        source: {type: string, enum: [offer, offer_shrunk, category, global, default, blend], description: "learningConfig.adaptive ladder or blend: what the score is made of, where it is not the model's own"}
        modelScore: {type: number, format: double, description: "the model's own score, where evidence adapted it"}
        offerId: {type: string, description: the offer that a bandit scored or chose}
        propensity: {type: number, format: double, minimum: 0, maximum: 1, description: probability with which the bandit chose the offer}
        expected: {type: number, format: double, minimum: 0, maximum: 1, description: "contextual_bandit: the expected success rate, of which the score is a draw"}
        decisionId: {type: string, description: "the request's; where decisions are logged and it has none, a new one for the outcomes to name"}
        missing: &missing {type: array, items: {type: string}, description: "the model's inputs that the request does not have"}
        unknown: &unknown {type: array, items: {type: string}, description: "with explanations: the inputs with a value that the model does not know. A text where it reads numbers counts as missing. A category that it has not learned adds nothing, but `bayesian` gives it the Laplace mass: where successes are rare, that score is far too high, unless `config.smoothing` is `prior`"}
        explanations: &explanations
          type: array
          items: {$ref: "#/components/schemas/Explanation"}
    FamilyScore:
      type: object
      required: [modelId, score]
      properties:
        <<: *score
        modelId: {type: string, description: "the family's champion, or the model of the customer's variant"}
        variant: &variant {type: string, description: "__champion__, __holdout__ or the key of a challenger; with an active experiment and a customer"}
        experimentId: &experimentId {type: string, description: the active experiment of the family}
    Offer:
      type: object
      required: [id]
      properties:
        id: {type: string, minLength: 1, maxLength: 255, description: no two offers share one}
        name: {type: [string, "null"], maxLength: 255}
        categoryId: {type: [string, "null"], maxLength: 255, description: "by default the category of the offer's last outcome"}
        attributes: {$ref: "#/components/schemas/Attributes"}
        value: {type: [number, "null"], format: double, minimum: 0, description: "what a success is worth: the ranking is by score × value. All offers have a value, or none"}
    OfferSetRequest:
      type: object
      required: [offers]
      properties:
        customerAttributes: {$ref: "#/components/schemas/Attributes"}
        context: {$ref: "#/components/schemas/Attributes"}
        customerId: {type: [string, "null"], maxLength: 255}
        channelId: {type: [string, "null"], maxLength: 255, description: "not an input of a contextual_bandit: send it as an attribute or in the context too"}
        decisionId: {type: [string, "null"], maxLength: 255, description: "the client's own name of the decision, for its outcomes to name; in the answer again"}
        offers:
          type: array
          minItems: 1
          maxItems: 1000
          items: {$ref: "#/components/schemas/Offer"}
    OfferReason:
      type: object
      required: [contribution]
      properties: {field: {type: string}, rule: {type: string, description: of a scorecard}, contribution: {type: number, format: double}}
    OfferScore:
      type: object
      required: [offerId, score]
      properties:
        offerId: {type: string}
        offerName: {type: string}
        score: {type: number, format: double, minimum: 0, maximum: 1}
        expected: {type: number, format: double, minimum: 0, maximum: 1, description: "of a bandit, the expected success rate, of which the score is a draw, except in a contextual_bandit's trial of a cheap offer; where several offers of a ranking are shown, it is near the rate of the whole page and too high for one offer"}
        propensity: {type: number, format: double, minimum: 0, maximum: 1, description: "of a bandit, the probability that the offer is first"}
        expectedValue: {type: number, format: double, minimum: 0, description: "with values: the expected success rate × the value"}
        degraded: {type: boolean, description: "external_endpoint: true when the score is the fallback, because the endpoint gave none, or was clamped from more than 0.01 outside 0 to 1"}
        source: {type: string, enum: [offer, offer_shrunk, category, global, default, blend], description: "learningConfig.adaptive ladder or blend: what the score is made of, where it is not the model's own"}
        modelScore: {type: number, format: double, description: "the model's own score, where evidence adapted it"}
        interactionFeatures: {$ref: "#/components/schemas/InteractionFeatures"}
        baseline: {type: number, format: double, description: "with explain=true: where the explanations start"}
        explanations: *explanations
        reasons:
          type: array
          description: |
            with explain=true: what tells this offer from the others, the greatest first. Each part of the score's log-odds (of a scorecard: points) as its distance to
            the average of the offers in this ranking; what speaks for all of them equally is left out. What `adaptive` does to the score is a part of `offer.id`
          items: {$ref: "#/components/schemas/OfferReason"}
    Ranking:
      type: object
      required: [modelId, modelKey, modelType, customerId, decisionId, count, scores]
      properties: &ranking
        modelId: {type: string}
        modelKey: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        customerId: {type: [string, "null"]}
        decisionId: {type: string, description: "the request's, else a new one; empty in a dry run. An outcome that names it needs nothing else"}
        count: {type: integer, format: int64}
        scores:
          type: array
          items: {$ref: "#/components/schemas/OfferScore"}
        missing: *missing
        unknown: *unknown
        undistinguished: {type: boolean, description: "true when all offers have the same score, because no input of the model tells them apart; without values they are in the order of the request"}
        degraded: {type: boolean, description: any of the scores is}
    FamilyRanking:
      type: object
      required: [modelId, modelKey, modelType, customerId, decisionId, count, scores]
      properties:
        <<: *ranking
        variant: *variant
        experimentId: *experimentId
    InteractionFeatures:
      type: object
      description: what the customer did with the offer, in all families. Absent without a history, and for a key that is limited to families
      required: [impressions, positives, negatives, positiveRate, lastContactAt]
      properties: &summary
        impressions: {type: integer, format: int64}
        positives: {type: integer, format: int64}
        negatives: {type: integer, format: int64}
        positiveRate: {type: number, format: double}
        lastContactAt: {$ref: "#/components/schemas/TimeOrNull"}
    DecisionLogSetting:
      type: object
      required: [enabled]
      properties:
        enabled: {type: boolean}
        samplePct: {type: number, format: double, minimum: 0, maximum: 100, default: 100, description: percentage of the decisions; at most two decimals}
        format: {type: string, enum: [ndjson, parquet], default: ndjson, description: of complete files}
        features: {type: boolean, default: true, description: "whether what the candidates were scored by is logged; without it no model that uses it can be evaluated"}
    DecisionLog:
      type: object
      required: [enabled, samplePct, format, features, updatedAt, source]
      properties:
        enabled: {type: boolean}
        samplePct: {type: number, format: double, minimum: 0, maximum: 100}
        format: {type: string, enum: [ndjson, parquet]}
        features: {type: boolean}
        updatedAt: {oneOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        source: {type: string, enum: [model, family, default], description: whose setting it is}
    BatchRequest:
      type: object
      required: [rows]
      properties:
        rows:
          type: array
          minItems: 1
          maxItems: 10000
          items: {$ref: "#/components/schemas/ScoreRequest"}
    BatchScore:
      type: object
      required: [index]
      properties:
        index: {type: integer, format: int64}
        customerId: {type: string}
        decisionId: {type: string, description: "the row's; where decisions are logged and it has none, a new one"}
        score: {type: number, format: double, minimum: 0, maximum: 1}
        confidence: {type: number, format: double}
        rawScore: {type: number, format: double}
        rawMargin: {type: number, format: double}
        degraded: {type: boolean, description: "external_endpoint: true when the score is the fallback, because the endpoint gave none, or was clamped from more than 0.01 outside 0 to 1"}
        source: {type: string, enum: [offer, offer_shrunk, category, global, default, blend], description: "learningConfig.adaptive ladder or blend: what the score is made of, where it is not the model's own"}
        modelScore: {type: number, format: double, description: "the model's own score, where evidence adapted it"}
        expected: {type: number, format: double, minimum: 0, maximum: 1, description: contextual_bandit}
        offerId: {type: string}
        propensity: {type: number, format: double}
        baseline: {type: number, format: double}
        missing: *missing
        unknown: *unknown
        explanations: *explanations
        error: {$ref: "#/components/schemas/EntryError"}
    BatchResult:
      type: object
      required: [modelId, count, results]
      properties:
        modelId: {type: string}
        count: {type: integer, format: int64}
        results:
          type: array
          items: {$ref: "#/components/schemas/BatchScore"}
    TrainingData:
      type: object
      description: what to train on; without a source all of the history
      properties:
        source: {type: string, enum: [history, lake], default: history, description: "lake: the files that --lake writes, which may have more than the history"}
        from: {type: string, format: date, description: "the first day, in UTC; of the lake alone"}
        to: {type: string, format: date, description: the last day}
    BulkTrainRequest:
      type: object
      required: [modelId]
      properties:
        modelId: {type: string, minLength: 1, maxLength: 255}
    Metrics:
      type: object
      required: [accuracy, precision, recall, f1, auc, logLoss, brier, sampleCount, positiveRate, evaluation]
      properties:
        accuracy: {type: number, format: double, description: "with a score of 0.5 or more as a yes, as are precision, recall and f1; where successes are rare, read auc and logLoss"}
        precision: {type: number, format: double}
        recall: {type: number, format: double}
        f1: {type: number, format: double}
        auc: {type: number, format: double, description: 0.5 with one class alone}
        logLoss: {type: number, format: double}
        brier: {type: number, format: double}
        sampleCount: {type: integer, format: int64, description: "rows that were measured: of a holdout, only those held out"}
        positiveRate: {type: number, format: double}
        calibration: {type: number, format: double, description: "mean score by positive rate: 1 for scores as high as the outcomes. Of a calibrated `bayesian` it is near 1 by construction"}
        unjoined: {type: integer, format: int64, description: "answers that the training left out because their decisions were not remembered, mostly as they came after the reward window; absent for 0"}
        ignoredSilence: {type: integer, format: int64, description: "recorded silent decisions that the model did not learn, as it has `silence: ignore`; its scores and these metrics are then of reported answers alone; absent for 0"}
        warnings: {type: array, items: {type: string}, description: "for people: why scores may be wrong although the metrics look good, and what to change; absent if there are none"}
        evaluation: {type: string, enum: [holdout, in_sample]}
        heldOutBy: {type: string, enum: [customer, row], description: "of a holdout. By row with fewer than 50 customers and for `neural_cf`: the figures then hold only for customers that the model has seen"}
        offers: {type: array, items: {$ref: "#/components/schemas/OfferRate"}, description: "of a bandit, those with the most samples"}
    OfferRate:
      type: object
      required: [offerId, samples, positives, rate]
      properties:
        offerId: {type: string}
        samples: {type: integer, format: int64}
        positives: {type: integer, format: int64}
        rate: {type: number, format: double}
    TrainResult:
      type: object
      required: [modelId, modelType, sampleCount, metrics, status]
      properties:
        modelId: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        sampleCount: {type: integer, format: int64}
        metrics: {$ref: "#/components/schemas/Metrics"}
        status: {type: string, enum: [success]}
    Job:
      type: object
      required: [jobId, modelId, kind, trigger, status, progress, createdAt]
      properties:
        jobId: {type: string}
        modelId: {type: string}
        kind: {type: string, enum: [train]}
        trigger: {type: string, enum: [request, schedule, evolution], description: what started it}
        status: {type: string, enum: [queued, running, succeeded, failed, cancelled]}
        progress: {type: number, format: double, minimum: 0, maximum: 1}
        error:
          oneOf:
            - {type: "null"}
            - {$ref: "#/components/schemas/EntryError"}
        metrics:
          oneOf:
            - {type: "null"}
            - {$ref: "#/components/schemas/Metrics"}
        version: {type: integer, format: int64}
        createdAt: {$ref: "#/components/schemas/Time"}
        finishedAt: {$ref: "#/components/schemas/TimeOrNull"}
    Outcome:
      type: object
      description: customerId or decisionId is required. Attributes and context that the joined decision did not have are recorded, but models do not learn them, unless the ranking had no attributes at all and its family does not learn from silence.
      required: [outcome]
      properties:
        customerId: {type: string, minLength: 1, maxLength: 255, description: that of the decision unless given}
        outcome: {type: string, minLength: 1, maxLength: 255, description: key of an outcome type}
        offerId: {type: [string, "null"], maxLength: 255, description: "the first of the decision's ranking unless given; any of its offers may be named"}
        categoryId: {type: [string, "null"], maxLength: 255}
        channelId: {type: [string, "null"], maxLength: 255}
        placementId: {type: [string, "null"], maxLength: 255}
        direction: {type: [string, "null"], enum: [inbound, outbound, "", null]}
        modelId: {type: [string, "null"], maxLength: 255, description: id or key of the model that made the decision; its family learns}
        decisionId: {type: [string, "null"], maxLength: 255, description: "that of score-offer-set; customer, offer, features and model are then known, at every node, until the reward window ends"}
        idempotencyKey: {type: [string, "null"], minLength: 1, maxLength: 255, pattern: '^[!-~]+$'}
        importId: {type: [string, "null"], maxLength: 255, description: "name of the import that the outcome belongs to; DELETE /api/v1/imports/{id} takes all of its outcomes back"}
        timestamp: {type: [string, "null"], format: date-time, description: "now unless given; at most 24 hours ahead"}
        conversionValue: {type: [number, "null"], format: double}
        attributes: {$ref: "#/components/schemas/Attributes"}
        context: {$ref: "#/components/schemas/Attributes"}
        offerAttributes: {$ref: "#/components/schemas/Attributes"}
    Recorded:
      type: object
      required: [interactionId, customerId, offerId, channelId, categoryId, outcome, classification, status, timestamp]
      properties:
        interactionId: {type: string}
        customerId: {type: [string, "null"]}
        offerId: {type: [string, "null"]}
        modelId: {type: [string, "null"], description: of an outcome that names a decision}
        joined: {type: boolean, description: "of an outcome that names a decision: whether the decision was remembered; if not, the outcome is recorded with what it brings"}
        channelId: {type: [string, "null"]}
        categoryId: {type: [string, "null"]}
        outcome: {type: string}
        classification: {type: string, enum: [positive, negative, neutral]}
        status: {type: string, enum: [recorded]}
        timestamp: {$ref: "#/components/schemas/Time"}
        duplicate: {type: boolean, description: true of a repetition of what was recorded before; else absent}
        unknownModel: {type: boolean, description: "true if no model has the `modelId`, and nothing else names a family: the outcome is recorded, and teaches no family; else absent"}
        changedInputs: {type: array, items: {type: string}, description: "of a joined outcome: the inputs that it gave another value than its decision had. Models learn the outcome's value. If only successes change it, it gives the label away: send it under another name. Absent without any, and below level 16 of the log"}
        numbersAsText: {type: array, items: {type: string}, description: "of an outcome that names a decision or a model: the attributes that came as text, such as `\"95000\"`, and that this model knows only as numbers. It takes them for missing; send them as numbers. Absent if there are none"}
    BulkOutcomes:
      type: object
      required: [outcomes]
      properties:
        outcomes:
          type: array
          minItems: 1
          maxItems: 1000
          description: one that is not valid is an entry of the answer's errors
          items: {$ref: "#/components/schemas/Outcome"}
    BulkError:
      type: object
      required: [index, error]
      properties:
        index: {type: integer, format: int64}
        error: {$ref: "#/components/schemas/EntryError"}
    BulkResult:
      type: object
      required: [processed, succeeded, failed, duplicates, errors]
      properties:
        processed: {type: integer, format: int64}
        succeeded: {type: integer, format: int64}
        failed: {type: integer, format: int64}
        duplicates: {type: integer, format: int64}
        errors:
          type: array
          items: {$ref: "#/components/schemas/BulkError"}
    ModelToTrain:
      type: object
      required: [id, key]
      properties:
        id: {type: string}
        key: {type: string}
    ImportStatus:
      type: object
      required: [importId, repeatable]
      properties:
        importId: {type: string}
        repeatable: {type: boolean, description: "the idempotency key of its first outcome lasts another hour, unless --max-answer-bytes is reached; false: undo the import before you send it again"}
    UndoneImport:
      type: object
      required: [importId, outcomes, complete, modelsToTrain]
      properties:
        importId: {type: string}
        outcomes: {type: integer, format: int64, description: taken back by this request}
        complete: {type: boolean, description: "false: there are more; send the request again"}
        modelsToTrain:
          type: array
          description: the models that learned from these outcomes
          items: {$ref: "#/components/schemas/ModelToTrain"}
        decisionsLost: {type: integer, format: int64, description: "decisions that had their only answer from these outcomes, and get no silence as their reward windows are over; rates lack them. Absent: none"}
        decisionsWithOtherAnswers: {type: integer, format: int64, description: "decisions that had their first answer from these outcomes and a later one from elsewhere, which does not count; they get no silence, and rates lack them. Undo the other import too and send it again; send live answers again without decisionId. Absent: none"}
    Interaction:
      type: object
      required: [interactionId, customerId, outcome, classification, timestamp]
      properties:
        interactionId: {type: string}
        customerId: {type: [string, "null"]}
        offerId: {type: [string, "null"]}
        categoryId: {type: [string, "null"]}
        channelId: {type: [string, "null"]}
        placementId: {type: [string, "null"]}
        direction: {type: [string, "null"], enum: [inbound, outbound, null]}
        modelId: {type: [string, "null"]}
        family: {type: [string, "null"], description: of the model when the outcome was recorded}
        decisionId: {type: [string, "null"]}
        importId: {type: [string, "null"]}
        offerAttributes: {$ref: "#/components/schemas/Attributes"}
        joined: {type: boolean, description: what the outcome did not bring came from its decision}
        outcome: {type: string}
        classification: {type: string, enum: [positive, negative, neutral]}
        conversionValue: {type: [number, "null"], format: double}
        attributes: {$ref: "#/components/schemas/AnyObject"}
        context: {$ref: "#/components/schemas/AnyObject"}
        timestamp: {$ref: "#/components/schemas/Time"}
    OfferSummary:
      type: object
      required: [offerId, impressions, positives, negatives, positiveRate, lastContactAt]
      properties:
        <<: *summary
        offerId: {type: string}
    Summaries:
      type: object
      required: [customerId, data]
      properties:
        customerId: {type: string}
        data:
          type: array
          items: {$ref: "#/components/schemas/OfferSummary"}
    OutcomeTypeCreate:
      type: object
      required: [key, classification]
      properties:
        key: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$'}
        name: {type: string, minLength: 1, maxLength: 255, description: the key unless given}
        classification: {type: string, enum: [positive, negative, neutral]}
        category: {type: string, enum: [impression, response], description: response unless given}
    OutcomeTypeUpdate:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        classification: {type: string, enum: [positive, negative, neutral]}
        category: {type: string, enum: [impression, response]}
    OutcomeType:
      type: object
      required: [key, name, classification, category, isSystem]
      properties:
        key: {type: string}
        name: {type: string}
        classification: {type: string, enum: [positive, negative, neutral]}
        category: {type: string, enum: [impression, response]}
        isSystem: {type: boolean}
    KeyCreate:
      type: object
      required: [name, role]
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        role: {type: string, enum: [service, viewer, editor, admin]}
        expiresAt: {type: [string, "null"], format: date-time}
        families:
          type: [array, "null"]
          maxItems: 100
          items: {type: string, minLength: 1, maxLength: 255}
          description: the families whose models the key may use; with this or optimizations it can do nothing else. Its rankings have no interactionFeatures, but the scores of a model that has them as inputs reveal them
        optimizations:
          type: [array, "null"]
          maxItems: 100
          items: {type: string, minLength: 1, maxLength: 255}
          description: the ids of the optimizations that the key may use
    Key:
      type: object
      required: [id, name, role, prefix, createdAt, expiresAt]
      properties: &key
        id: {type: string}
        name: {type: string}
        role: {type: string, enum: [service, viewer, editor, admin]}
        prefix: {type: string, description: "the first characters, to tell keys apart. `prk_`, the tenant's id and `_K` begin the keys of a tenant and no others"}
        createdAt: {$ref: "#/components/schemas/Time"}
        expiresAt: {$ref: "#/components/schemas/TimeOrNull"}
        families: {type: array, items: {type: string}, description: what the key is limited to; absent where it is not}
        optimizations: {type: array, items: {type: string}, description: the same}
    MadeByKey:
      type: object
      required: [keys, webhooks, complete]
      properties:
        keys: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/Made"}, description: those that are neither revoked nor expired}
        webhooks: {type: array, items: {$ref: "#/components/schemas/Made"}}
        complete: {type: boolean, description: "false if the audit log is younger than the key, or there are more than 1000 keys"}
    Made:
      type: object
      required: [id, name, action, keyId, at]
      properties:
        id: {type: string}
        name: {type: string, description: "of a webhook: its host"}
        action: {type: string, description: "the last that one of these keys did to it: create or update"}
        keyId: {type: string, description: the key that did it}
        at: {$ref: "#/components/schemas/Time"}
    NewKey:
      type: object
      required: [id, name, role, prefix, createdAt, expiresAt, key]
      properties:
        <<: *key
        key: {type: string, description: the key itself}
    TenantCreate:
      type: object
      required: [name]
      properties:
        id: {type: string, pattern: '^[a-z0-9][a-z0-9_-]{0,62}$', description: made up unless given}
        name: {type: string, minLength: 1, maxLength: 255}
    TenantInfo:
      type: object
      required: [id, name, createdAt]
      properties:
        id: {type: string}
        name: {type: string}
        createdAt: {$ref: "#/components/schemas/Time"}
        sandboxOf: {type: string, description: "of a sandbox: the tenant that made it"}
        expiresAt: {type: string, format: date-time, description: "of a sandbox: when it is deleted"}
        madeBy: {type: string, description: "of a sandbox: the id of the API key that made it"}
        place: {type: string, enum: [copying, leaving, left, arriving, entering], description: "of a tenant that moves to another cluster, or from one"}
        until: {type: string, format: date-time, description: "when it is at home again unless somebody moves it on"}
        waitsSince: {type: string, format: date-time, description: "of a tenant that is `leaving` or has `left`: when its writes began to wait"}
        attempt: {type: string, description: the last attempt to move it}
        memoryBytes: {type: integer, format: int64, description: "in the list of tenants: an estimate of its memory with its sandboxes, on the node that answers; left out for 0"}
    MoveLosses:
      type: object
      required: [lostDecisions]
      properties:
        lostDecisions:
          type: array
          description: the nodes whose pending decisions did not move with the tenant
          items: {$ref: "#/components/schemas/LostDecisions"}
    LostDecisions:
      type: object
      required: [openAt]
      properties:
        nodeId: {type: string, description: left out for a node that was removed}
        openAt: {type: string, format: date-time, description: "the node's decisions that were open at this time, or made later, are lost"}
        noRoom: {type: boolean, description: "the node is of the new cluster, and had no memory for some of the decisions"}
    TenantMove:
      type: object
      required: [place]
      properties:
        place: {type: string, enum: [home, copying, leaving, left, arriving, entering]}
        leaseSeconds: {type: integer, minimum: 1, maximum: 3600, description: "after which the tenant is at home again; never unless given"}
    JoinRequest:
      type: object
      required: [id, address]
      properties:
        id: {type: string, minLength: 1, maxLength: 255}
        address: {type: string, minLength: 1, maxLength: 255, description: "host:port of its node port"}
        voter: {type: boolean, default: true}
    NodeRequest:
      type: object
      required: [id]
      properties:
        id: {type: string, minLength: 1, maxLength: 255}
    TransferRequest:
      type: object
      properties:
        id: {type: string, minLength: 1, maxLength: 255}
    Fault:
      type: object
      description: why the model is out of service; absent when it is not
      required: [index, reason]
      properties:
        index: {type: integer, format: int64, description: of the log entry that it failed to apply}
        reason: {type: string}
    ModelFigures:
      type: object
      required: [modelId, modelKey, name, modelType, family, status, registryStatus, lastTrainedAt, responses, positives, rate, ciLower, ciUpper, served, joined, auc, psi, drifted, alerts, severity, lastResponseAt]
      properties:
        modelId: {type: string}
        modelKey: {type: string}
        name: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        family: {type: string}
        status: {$ref: "#/components/schemas/ModelStatus"}
        registryStatus: {$ref: "#/components/schemas/RegistryStatus"}
        fault: {$ref: "#/components/schemas/Fault"}
        lastTrainedAt: {$ref: "#/components/schemas/TimeOrNull"}
        responses: {type: integer, format: int64, description: "outcomes with a label that name the model, or that name none and followed a score it served; recorded silence is a no, also if the model does not learn from it"}
        positives: {type: integer, format: int64}
        rate: {type: [number, "null"], format: double, description: null without responses}
        ciLower: {type: number, format: double, description: "of the rate, Wilson's interval at 95 %"}
        ciUpper: {type: number, format: double}
        served: {type: integer, format: int64, description: scores}
        joined: {type: integer, format: int64, description: scores that an outcome followed}
        auc: {type: [number, "null"], format: double, description: of the joined scores}
        psi: {type: [number, "null"], format: double, description: of the served scores against the reference}
        drifted: {type: array, items: {type: string}, description: inputs whose values have shifted since the training (a PSI above 0.25)}
        alerts: {type: integer, format: int64, description: "open ones, without those that are good news or snoozed"}
        severity: {type: string, enum: ["", warning, critical], description: the worst of these; empty without one}
        lastResponseAt: {$ref: "#/components/schemas/TimeOrNull"}
    OfferFigures:
      type: object
      required: [impressions, responses, positives, rate, ciLower, ciUpper]
      properties: &offerFigures
        impressions: {type: integer, format: int64}
        responses: {type: integer, format: int64, description: answers that say yes or no}
        positives: {type: integer, format: int64, description: those that say yes}
        contacts: {type: integer, format: int64, description: "the sum over the channels of their impressions or responses, whichever are more. Outcomes without a channel, and the yeses of a channel without noes, are taken to belong to the contacts of other channels; there are never fewer contacts than impressions or responses"}
        awaited: {type: integer, format: int64, description: "the part of the contacts whose yeses are still to come, estimated from the delays between earlier impressions and their yeses; absent for 0"}
        rate: {type: [number, "null"], format: double, description: "positives over the contacts that are not awaited; null without a contact"}
        ciLower: {type: number, format: double, description: "of the rate, Wilson's interval at 95 %; 0 to 1 without a rate"}
        ciUpper: {type: number, format: double}
        designEffect: {type: number, format: double, description: "by how much customers who return raise the variance of the rate, at least 1; the interval is that of so many times fewer outcomes"}
        silent: {type: integer, format: int64, description: "the responses that nobody sent: decisions whose silence counts as a no. Absent where there are none"}
        neutral: {type: integer, format: int64, description: "answers that are neither yes nor no, such as defer; they are no responses and no contacts"}
        doubts: {$ref: "#/components/schemas/OfferDoubts"}
    OfferDoubts:
      type: object
      description: Outcomes that may make the rate wrong; its interval does not allow for them. Absent where there are none.
      required: [repeatedPositives, uncountedPositives, repeatedImpressions]
      properties:
        repeatedPositives: {type: integer, format: int64, description: "positives without a `decisionId` whose customer had said yes to the offer before; they count, so the rate may be too high"}
        unjoinedPositives: {type: integer, format: int64, description: "yeses without a decisionId next to silence: their rankings may count as noes too, so the rate may be too low. Absent if 0"}
        uncountedNegatives: {type: integer, format: int64, description: "noes after the answer to another offer of a page, without an impression; the rate may be too high. Absent if 0"}
        uncountedPositives: {type: integer, format: int64, description: "yeses after a no, or a yes of the same type, to their decision, perhaps to another offer of a page; the rate may be too low"}
        repeatedImpressions: {type: integer, format: int64, description: "impressions that seem to repeat one of their decision and offer; they count, so the rate may be too low"}
    OfferDay:
      type: object
      required: [date, impressions, responses, positives, rate, ciLower, ciUpper]
      properties:
        date: {type: string, format: date}
        <<: *offerFigures
    OfferCounts:
      type: object
      required: [impressions, responses, positives]
      properties: &offerCounts
        impressions: {type: integer, format: int64}
        responses: {type: integer, format: int64}
        positives: {type: integer, format: int64}
        contacts: {type: integer, format: int64, description: "as in OfferFigures"}
        awaited: {type: integer, format: int64, description: "as in OfferFigures; a rate is of the other contacts"}
    OfferChannel:
      type: object
      required: [channelId, impressions, responses, positives]
      properties:
        channelId: {type: string, description: empty for the outcomes that name none}
        <<: *offerCounts
    OfferLine:
      type: object
      required: [offerId, name, categoryId, impressions, responses, positives, rate, ciLower, ciUpper, previous]
      properties:
        offerId: {type: string}
        name: {type: string, description: "the newest that a ranking gave the offer (offers[].name), else its id"}
        categoryId: {type: string, description: that of most of its outcomes; empty where they name none}
        <<: *offerFigures
        previous: {$ref: "#/components/schemas/OfferFigures"}
        channels:
          type: array
          description: "with details=true: its outcomes of the period in the report's channels"
          items: {$ref: "#/components/schemas/OfferChannel"}
        previousChannels:
          type: array
          description: "with details=true: its outcomes of the period before in the report's previousChannels"
          items: {$ref: "#/components/schemas/OfferChannel"}
        days:
          type: array
          description: "with details=true: its outcomes on each of the report's days, newest first"
          items: {$ref: "#/components/schemas/OfferCounts"}
    OfferReport:
      type: object
      required: [from, to, total, previous, days, data, pagination]
      properties:
        from: {type: string, format: date, description: the first day}
        to: {type: string, format: date, description: today}
        total: {$ref: "#/components/schemas/OfferFigures"}
        previous: {$ref: "#/components/schemas/OfferFigures"}
        days:
          type: array
          description: every day of the period, newest first
          items: {$ref: "#/components/schemas/OfferDay"}
        decisionsLostAt:
          type: string
          format: date-time
          description: the last time in the period at which a node lost its pending decisions, or since which it has been away, where silence is a negative. Their yeses from before then count without their silence, so rates can be too high
        channels:
          type: array
          description: "with details=true: the outcomes of all offers in the 20 largest channels of the period, the largest first"
          items: {$ref: "#/components/schemas/OfferChannel"}
        previousChannels:
          type: array
          description: "with details=true: the same for the period before"
          items: {$ref: "#/components/schemas/OfferChannel"}
        data:
          type: array
          description: the offers that had an outcome in one of the two periods
          items: {$ref: "#/components/schemas/OfferLine"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    Identity:
      type: object
      required: [tenantId, tenantName, role, keyName, expiresAt, sandbox, node, version]
      properties:
        tenantId: {type: [string, "null"], description: null for the operator's key without X-Tenant-Id}
        tenantName: {type: [string, "null"]}
        role: {type: string, enum: [service, viewer, editor, admin, operator]}
        keyName: {type: string}
        families: {type: array, items: {type: string}, description: the families that the key is limited to}
        optimizations: {type: array, items: {type: string}, description: the ids of the optimizations that the key is limited to}
        expiresAt: {type: [string, "null"], format: date-time, description: null when the key never expires}
        sandbox: {type: boolean, description: whether the tenant is a sandbox}
        node: {type: string, description: id of the node that answers}
        version: {type: string, description: of the node's build}
    NodeCertificate:
      type: object
      required: [of, expires]
      properties:
        of: {type: string, enum: [api, nodes]}
        expires: {type: string, format: date-time, description: "for nodes, the end of the CA if that comes first"}
    ClusterNode:
      type: object
      required: [id, address, role, appliedIndex, lastContactMs, healthy]
      properties:
        id: {type: string}
        address: {type: string}
        role: {type: string, enum: [leader, voter, nonvoter]}
        appliedIndex: {type: [integer, "null"], format: int64, description: null of a node that does not answer}
        lastContactMs: {type: [integer, "null"], format: int64, description: since it heard the leader; negative when never}
        healthy: {type: boolean}
        problem: {type: string, description: why it is not healthy}
        version: {type: string, description: of its build}
        level: {type: integer, maximum: 255, description: of its build}
        rollbackUntil: {type: string, format: date-time, description: "when the leader raises `logLevel` to the level of its build; only the leader has it, while the rollback window runs. A write that needs the new level raises it earlier"}
        clockSkewMs: {type: integer, format: int64, description: "how far its clock is ahead of most voters' clocks; below 0: behind; absent: 0, or not known"}
        noMajority: {type: boolean, description: "at its last comparison the nodes' states differed, and no state was that of most nodes. It stays healthy and in service; absent: false"}
        diverged: {type: boolean, description: "its state differs from that of most nodes, and it has taken itself out of service; absent: false"}
        historyDamaged: {type: boolean, description: "a file of its history is damaged, or its storage failed: it takes no snapshots or backups; absent: false"}
        unusableCertificates: {type: integer, format: int64, description: "certificates whose files cannot be used; absent: none"}
        load: {$ref: "#/components/schemas/NodeLoad"}
        certificates:
          type: array
          description: what it shows to clients (api) and to the other nodes (nodes)
          items: {$ref: "#/components/schemas/NodeCertificate"}
    Sandbox:
      type: object
      required: [tenantId, key, expiresAt]
      properties:
        tenantId: {type: string}
        key: {type: string, description: an admin's key to the sandbox}
        expiresAt: {$ref: "#/components/schemas/Time"}
    NodeLoad:
      type: object
      description: "how busy the node was lately, and what room it has"
      required: [seconds, requests, scores, scoreP99Ms, diskBytes, diskFreeBytes, leaderChanges]
      properties:
        seconds: {type: number, format: double, description: that the next three figures are about; about a minute where somebody asks often}
        requests: {type: integer, format: int64}
        scores: {type: integer, format: int64, description: "of the requests: scores and rankings"}
        scoreP99Ms: {type: [number, "null"], format: double, description: "99 % of them took no longer, in milliseconds; estimated from a histogram"}
        diskBytes: {type: integer, format: int64, description: of the disk with the data directory}
        diskFreeBytes: {type: integer, format: int64}
        leaderChanges: {type: integer, format: int64, description: that the node has seen since its start}
    ClusterStatus:
      type: object
      required: [leader, term, appliedIndex, logLevel, nodes]
      properties:
        leader: {type: string, description: id of the leader; empty when none is known}
        term: {type: integer, format: int64}
        appliedIndex: {type: integer, format: int64}
        logLevel: {type: integer, maximum: 255, description: "the lowest level that a build needs to start with the cluster's data; a rollback to a build of that level is possible"}
        nodes:
          type: array
          items: {$ref: "#/components/schemas/ClusterNode"}
    CalibrationBin:
      type: object
      required: [from, to, samples, positives, meanScore, rate]
      properties: {from: {type: number, format: double}, to: {type: number, format: double}, samples: {type: integer, format: int64}, positives: {type: integer, format: int64}, meanScore: {type: number, format: double}, rate: {type: number, format: double}}
    MonitoringFigures:
      type: object
      required: [responses, positives, rate, served, joined, joinedPositives, auc, logLoss, psi, calibration]
      properties: &figures
        responses: {type: integer, format: int64, description: "outcomes with a label that name the model, or that name none and followed a score it served; recorded silence is a no, also if the model does not learn from it"}
        positives: {type: integer, format: int64}
        rate: {type: [number, "null"], format: double}
        latePositives: {type: integer, format: int64, description: "yeses that came after the reward windows of their decisions, by the day of their arrival; absent: none"}
        served: {type: integer, format: int64, description: scores}
        joined: {type: integer, format: int64, description: "scores that an outcome followed, in the sample of customers that the nodes keep"}
        joinedPositives: {type: integer, format: int64}
        auc: {type: [number, "null"], format: double, description: "of the joined scores; null with one class alone"}
        logLoss: {type: [number, "null"], format: double, description: null without joined scores and for `epsilon_greedy`}
        psi: {type: [number, "null"], format: double, description: "of the served scores against the reference; null before there is one, and with too few scores"}
        calibration:
          type: array
          items: {$ref: "#/components/schemas/CalibrationBin"}
    Alert:
      type: object
      required: [id, state, openedAt, closedAt, snoozedUntil, modelId, rule, severity, threshold, goodWhen, needsAttentionWhen, since, value, message]
      properties: &alert
        id: {type: string}
        state: {type: string, enum: [open, closed]}
        openedAt: {type: string, format: date-time, description: when the log opened it}
        closedAt: {$ref: "#/components/schemas/TimeOrNull"}
        closedBecause: {type: string, enum: [good, idle, deleted], description: "good: the rule was kept for an hour; idle: the model was paused or archived; deleted: it was"}
        snoozedUntil: {type: [string, "null"], format: date-time, description: when an alert that was put off is due again; null when it is not put off}
        snoozedBy: {type: string, description: who put it off}
        closing: {type: boolean, description: "true while an open alert's rule is not broken: it closes after an hour of that. `value` and `message` are then those with which it opened"}
        modelId: {type: string}
        rule: {type: string, enum: [no_responses, one_class, auc_low, score_psi, responses_drop, predictor_psi, bandit_collapsed, bandit_converged, impressions_missing, answers_late, calibration_off, never_trained, input_changed, endpoint_failing]}
        severity: {type: string, enum: [info, warning, critical]}
        threshold: {type: number, format: double}
        goodWhen: {type: string}
        needsAttentionWhen: {type: string}
        field: {type: string, description: of a predictor}
        member: {type: string, description: of a set}
        since: {type: string, format: date-time, description: "the first day of the unbroken run of days on which the rule was broken"}
        value: {type: number, format: double, description: "now, of an alert that stands; of a closed one when it was opened"}
        message: {type: string}
    SnoozeRequest:
      type: object
      properties:
        days: {type: integer, minimum: 1, maximum: 90, default: 7}
    ModelAlert:
      type: object
      required: [modelKey, family, id, state, openedAt, closedAt, snoozedUntil, modelId, rule, severity, threshold, goodWhen, needsAttentionWhen, since, value, message]
      properties:
        <<: *alert
        modelKey: {type: string}
        family: {type: string}
    MonitoringDay:
      type: object
      required: [date, responses, positives, rate, served, joined, joinedPositives, auc, logLoss, psi, calibration]
      properties:
        <<: *figures
        date: {type: string, format: date}
    ScoreReference:
      type: object
      description: the scores that later ones are compared with
      required: [from, to, scores, complete]
      properties: {from: {type: string, format: date}, to: {type: string, format: date}, scores: {type: integer, format: int64}, complete: {type: boolean}}
    PredictorDrift:
      type: object
      required: [field, psi]
      properties: {field: {type: string}, member: {type: string}, psi: {type: number, format: double}}
    Monitoring:
      type: object
      required: [modelId, modelKey, modelType, from, to, lastResponseAt, total, days, reference, predictors, predictorsAt, alerts, bandit]
      properties:
        modelId: {type: string}
        modelKey: {type: string}
        modelType: {$ref: "#/components/schemas/ModelType"}
        from: {type: string, format: date}
        to: {type: string, format: date}
        lastResponseAt: {$ref: "#/components/schemas/TimeOrNull"}
        total: {$ref: "#/components/schemas/MonitoringFigures"}
        days:
          type: array
          description: those on which something happened, newest first
          items: {$ref: "#/components/schemas/MonitoringDay"}
        reference: {oneOf: [{$ref: "#/components/schemas/ScoreReference"}, {type: "null"}]}
        predictors:
          type: array
          description: "how far the inputs have moved since the training, the most first; measured once a day"
          items: {$ref: "#/components/schemas/PredictorDrift"}
        predictorsAt: {$ref: "#/components/schemas/TimeOrNull"}
        alerts: {type: array, description: those that stand, items: {$ref: "#/components/schemas/Alert"}}
        bandit:
          description: "health of a bandit; null: the model is none"
          anyOf:
            - {$ref: "#/components/schemas/BanditHealth"}
            - {type: "null"}
    Allocation:
      type: object
      description: how the decisions of the week were spread over the arms
      required: [served, forced, eligible, entropy, leaderShare]
      properties: &allocation
        served: {type: integer, format: int64, description: decisions}
        forced: {type: integer, format: int64, description: "those among them that had one offer alone: the request named it"}
        eligible: {type: integer, format: int64, description: arms that could be chosen}
        entropy: {type: [number, "null"], format: double, minimum: 0, maximum: 1, description: "of the arms' shares, over ln of the eligible arms; null without a decision and with fewer than two arms"}
        leader: {type: string, description: the arm that was served most}
        leaderShare: {type: number, format: double}
    AllocationDay:
      type: object
      required: [date, served, forced, eligible, entropy, leaderShare]
      properties:
        <<: *allocation
        date: {type: string, format: date}
    ArmHealth:
      type: object
      required: [offerId, served, share, rate, lower, upper, evidence, probabilityBest]
      properties:
        offerId: {type: string}
        served: {type: integer, format: int64}
        share: {type: number, format: double}
        rate: {type: number, format: double, description: "mean of what the model holds of the arm's rate"}
        lower: {type: number, format: double, description: of the central 95 % interval}
        upper: {type: number, format: double}
        evidence: {type: number, format: double, description: weight of the outcomes that this comes from}
        probabilityBest: {type: number, format: double, minimum: 0, maximum: 1}
    BanditVerdict:
      type: object
      description: "whether the evidence has settled which arm is best; null with fewer than two arms, and of a contextual_bandit: its best offer depends on the customer"
      required: [converged, because, offerId, probabilityBest, rate, lower, upper, expectedLoss, lossBound, evidence]
      properties:
        converged: {type: boolean}
        because: {type: string, enum: [best, little_to_lose, undecided, little_evidence, outdated, different_candidates, other_served]}
        offerId: {type: string, description: the arm with the greatest mean rate}
        probabilityBest: {type: number, format: double, minimum: 0, maximum: 1}
        rate: {type: number, format: double}
        lower: {type: number, format: double, description: of the central 95 % interval of the rate}
        upper: {type: number, format: double}
        expectedLoss: {type: number, format: double, description: "of the rate, by choosing this arm alone from now on"}
        lossBound: {type: number, format: double, description: what may be lost for the verdict little_to_lose}
        evidence: {type: number, format: double}
    BanditCollapse:
      type: object
      description: "nearly all decisions fall on one arm; null: they do not"
      required: [since, entropy, offerId, share, cause, message]
      properties:
        since: {type: string, format: date-time}
        date: {type: string, format: date, description: "the day of entropy and share: today, or yesterday while today has few decisions"}
        entropy: {type: number, format: double}
        offerId: {type: string}
        share: {type: number, format: double}
        cause: {type: string, enum: [one_offer_requested, adapted, reset, paused, prior, converged, epsilon, unexplained, outdated]}
        message: {type: string}
    BanditHealth:
      type: object
      required: [allocation, days, arms, verdict, collapse]
      properties:
        allocation: {$ref: "#/components/schemas/Allocation"}
        days:
          type: array
          description: newest first
          items: {$ref: "#/components/schemas/AllocationDay"}
        arms:
          type: array
          description: "the 50 that were served most, first the most"
          items: {$ref: "#/components/schemas/ArmHealth"}
        verdict: {oneOf: [{$ref: "#/components/schemas/BanditVerdict"}, {type: "null"}]}
        collapse: {oneOf: [{$ref: "#/components/schemas/BanditCollapse"}, {type: "null"}]}
    Digest:
      type: object
      required: [index, models, interactions, summaries, parts, registry, monitoring]
      properties:
        index: {type: integer, format: int64, description: the log index that it is of}
        models:
          type: object
          description: "model id → FNV-1a 64 of the learned state in hexadecimal, or fault@index"
          additionalProperties: {type: string}
        monitoring: {type: string, description: "FNV-1a 64 of what is known of the models' service"}
        interactions:
          type: object
          description: tenant id → interactions recorded and kept
          additionalProperties: {type: integer, format: int64}
        summaries:
          type: object
          description: tenant id → fingerprint of what its customers did with each offer
          additionalProperties: {type: string}
        parts:
          type: object
          description: "FNV-1a 64 of each other part of the replicated state, by its name, such as registry, experiments, answers (to idempotency keys), labels, offers, events, webhooks and optimizations"
          additionalProperties: {type: string}
        registry: {type: string, description: "FNV-1a 64 of all parts but monitoring"}
    Snapshot:
      type: object
      required: [appliedIndex]
      properties:
        appliedIndex: {type: integer, format: int64}
    Status:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [ok, ready]}
    Health:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [ok, starting]}
        step: {type: string, description: what a starting node does}
        doneBytes: {type: integer, format: int64, description: how much of the snapshot it has read for that}
        totalBytes: {type: integer, format: int64, description: of how much}
    ModelList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/Model"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    JobList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/Job"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    InteractionList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/Interaction"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    ExperimentStatus: {type: string, enum: [draft, active, paused, completed, archived]}
    Percent: {type: number, format: double, minimum: 0, maximum: 100, description: with two decimals at most}
    TrafficSplit:
      type: object
      description: in a new experiment, what the challengers leave unless given
      properties:
        championPct: {$ref: "#/components/schemas/Percent"}
    Challenger:
      type: object
      required: [modelId, trafficPct]
      properties:
        modelId: {type: string, minLength: 1, maxLength: 255}
        trafficPct: {$ref: "#/components/schemas/Percent"}
    Challengers:
      type: array
      maxItems: 20
      items: {$ref: "#/components/schemas/Challenger"}
    ExperimentCreate:
      type: object
      required: [key, name, championModelId]
      properties: &experimentFields
        key: {type: string, minLength: 1, maxLength: 255, description: "unique in the tenant; assignments come from it, so it cannot change"}
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: string, maxLength: 4096}
        status: {$ref: "#/components/schemas/ExperimentStatus"}
        championModelId: {type: string, minLength: 1, maxLength: 255}
        trafficSplit: {$ref: "#/components/schemas/TrafficSplit"}
        challengers: {oneOf: [{$ref: "#/components/schemas/Challengers"}, {type: "null"}]}
        holdoutPercent: {$ref: "#/components/schemas/Percent"}
        autoPromote: {type: boolean, description: "promote a challenger that has won by itself: anytime is conclusive, its rate is at least 5 % above the champion's, relatively, and srm does not warn. The challengers are of the champion's family then, and neither draft nor archived in the registry when the experiment becomes active. A new one: false unless given"}
        promoteThreshold: {type: number, format: double, minimum: 0, maximum: 1, description: "least gain in AUC, where that of the last training is known of both. A gain in the scores that were served during the experiment is enough too. A new one: 0.02 unless given"}
        promoteAfterDays: {type: integer, minimum: 0, maximum: 3650, description: "since the start or the last change of the split. A new one: 14 unless given"}
        startedAt: {type: [string, "null"], format: date-time, description: "of a new one with the status active: when it began elsewhere. The outcomes since then that are recorded from now on count. Not in the future"}
    ExperimentUpdate:
      type: object
      properties: *experimentFields
    Promotion:
      type: object
      description: what became of a promotion that the experiment asked for by itself
      required: [modelId, at, promoted]
      properties:
        modelId: {type: string}
        at: {type: string, format: date-time}
        promoted: {type: boolean}
        reason: {type: string, description: why it was refused; it is asked for again after the experiment was changed}
    Experiment:
      type: object
      required: [id, key, name, description, status, championModelId, trafficSplit, challengers, holdoutPercent, autoPromote, promoteThreshold, promoteAfterDays, family, startedAt, endedAt, promotion, createdAt, updatedAt]
      properties:
        <<: *experimentFields
        id: {type: string}
        family: {type: string, description: the champion's}
        startedAt: {type: [string, "null"], format: date-time}
        endedAt: {type: [string, "null"], format: date-time}
        endReason: {type: string, enum: [completed, promoted, champion_changed, model_deleted], description: why a completed experiment is}
        promotion: {oneOf: [{$ref: "#/components/schemas/Promotion"}, {type: "null"}]}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
    ExperimentList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/Experiment"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    Assignment:
      type: object
      required: [experimentId, customerId, variant, modelId, bucket]
      properties:
        experimentId: {type: string}
        customerId: {type: string}
        variant: {type: string, description: "__champion__, __holdout__ or the key of a challenger"}
        modelId: {type: string, description: of the holdout the champion's}
        bucket: {type: integer, minimum: 0, maximum: 9999, description: "fmix64 (the finaliser of MurmurHash3) of the FNV-1a 64 of {experimentKey}:{customerId}, modulo 10 000"}
    AnytimeComparison:
      type: object
      description: the comparison with the champion that is right however often somebody looks and whenever they stop; promotions follow it
      required: [lower, upper, pValue, conclusive]
      properties:
        lower: {type: number, format: double, description: "of the uplift; the intervals of all challengers hold at all times together, with 95 % probability"}
        upper: {type: number, format: double}
        pValue: {type: number, format: double, description: "not corrected for several challengers: conclusive needs it below 0.05 over their number"}
        conclusive: {type: boolean, description: the interval does not contain 0 and both variants have 100 samples; the experiment may be ended}
    VariantResult:
      type: object
      required: [variant, modelId, samples, positives, open, rate, ciLower, ciUpper, uplift, upliftLower, upliftUpper, relativeUplift, zScore, pValue, significant, insufficientData, designEffect, anytime]
      properties:
        variant: {type: string}
        modelId: {type: string}
        samples: {type: integer, format: int64, description: "labelled outcomes, one of each decision"}
        positives: {type: integer, format: int64}
        open: {type: integer, format: int64, description: "labelled outcomes that count when the reward windows of their decisions are over; a decision that nobody has answered yet is not among them"}
        rate: {type: number, format: double, description: 0 without samples}
        ciLower: {type: number, format: double, description: "Wilson's interval of 95 %, widened by designEffect"}
        ciUpper: {type: number, format: double}
        uplift: {type: number, format: double, description: of the rate over the champion's}
        upliftLower: {type: number, format: double, description: "95 % interval of the uplift, for one look that was planned in advance"}
        upliftUpper: {type: number, format: double}
        relativeUplift: {type: [number, "null"], format: double, description: uplift over the champion's rate; null where that is 0}
        zScore: {type: number, format: double, description: pooled two-proportion z-test}
        pValue: {type: number, format: double, description: two-sided}
        significant: {type: boolean, description: "p below 0.05 over the number of challengers (Bonferroni), with enough samples; right for one look that was planned in advance"}
        insufficientData: {type: boolean, description: fewer than 100 samples}
        designEffect: {type: number, format: double, description: "by how much the variance of the rate is above that of independent outcomes, because customers answered several times; all figures allow for it"}
        excess: {type: integer, format: int64, description: "outcomes that are not among the samples, because their customers answered far more often than others; absent: none"}
        anytime: {$ref: "#/components/schemas/AnytimeComparison"}
        value: {$ref: "#/components/schemas/VariantValue"}
        late: {$ref: "#/components/schemas/LateAnswers"}
        daysWarning: {$ref: "#/components/schemas/DaysWarning"}
        lastDays: {$ref: "#/components/schemas/LastDays"}
        earlyUntil: {type: string, format: date-time, description: "present if yeses that are still to come could change the comparison with the champion, in a young experiment that ignores silence. `anytime` is then not conclusive. It is the latest time at which that ends; most verdicts come much sooner"}
        resetAt: {type: string, format: date-time, description: "when this variant's model, or the champion, was last reset, restored or replaced by hand, if most of that model's samples are of that day or before. `anytime` is then not conclusive, unless the experiment had ended; absent otherwise"}
        endpoint: {$ref: "#/components/schemas/EndpointDecisions"}
        repeatWarning: {type: boolean, description: "true if a verdict is withheld, as it rests on repeated yeses without a decisionId"}
        excessWarning: {type: boolean, description: "true if a verdict is withheld, as its winner is behind where the most frequent customers count in full (see `excess`); absent otherwise"}
        replaced: {type: integer, format: int64, description: "decisions that the champion made for this challenger, as it was paused, archived or faulted. Those of customers who were assigned are among its samples; absent if 0"}
        replacedWarning: {type: boolean, description: "true if `replaced` is over 30 and over 10 % of the samples with the open ones, and the challenger is not shown to be worse. It may be better than its rate says; absent otherwise"}
        degradedWarning: {type: boolean, description: "true if there is no verdict, and 1 % or more of the samples of this variant and the champion may be of degraded decisions. These could explain or hide a difference; absent otherwise"}
        sharedLearning: {type: string, description: "a warning with its remedy, if this variant is a thompson_bandit or epsilon_greedy that also learns from a variant that can choose by customer, or a contextual_bandit that learns from an external_endpoint, or a bandit that teaches one that explores less. It may look worse than it is alone, so autoPromote promotes no other variant; absent otherwise"}
        sharedLearningWarning: {type: boolean, description: "true if this challenger's comparison with the champion, by rate or value, goes against a variant with `sharedLearning`. `anytime` is unchanged; absent otherwise"}
        heldBack:
          type: array
          description: "why autoPromote does not promote this challenger now; absent without autoPromote, after the end, and for a winner whose promotion is due"
          items: {$ref: "#/components/schemas/PromotionHold"}
    EndpointDecisions:
      type: object
      description: "the scores and rankings that a variant's external_endpoint model made for its customers; absent if there are none"
      required: [decisions, degraded]
      properties:
        decisions: {type: integer, format: int64}
        degraded: {type: integer, format: int64, description: "those whose first offer had the fallback score or a clamped one. Their outcomes are among the samples, and `anytime` is wider by what they may have changed"}
    PromotionHold:
      type: object
      required: [reason, message]
      properties:
        reason: {type: string, enum: [refused, not_active, too_early, split, reset, degraded, late_answers, days, undecided, lower_rate, small_uplift, value, auc, other_challenger, shared_learning, heavy_customers]}
        message: {type: string, description: "the same in plain words, with its figures"}
    DaysWarning:
      type: object
      description: "days that put the comparison with the champion in doubt; absent if there are none. anytime is then not conclusive, and autoPromote does not promote the variant. The leader has the higher rate over the whole experiment; it or its rival is the champion. As orderWarning it is about two challengers that are both better than the champion: their verdicts stand, and autoPromote promotes none"
      required: [reason, from, to, leader, rival]
      properties:
        reason: {type: string, enum: [leader_behind, rival_fell, rival_missing, leader_missing, lead_faded, value_changed], description: "leader_behind: the leader is clearly behind on the last days. rival_fell: the rival's rate alone fell on these days, as if its acceptances got lost, and the other days show no winner. rival_missing: the rival has clearly less than its share of the answers on these days, and the other days show no winner. leader_missing: on the last days the leader has clearly less than its share of the answers, and no more than its share of the yeses. lead_faded: the lead is clearly smaller on the last days, and these show no winner. value_changed: as the first two, but of what a sample earns; the leader is the one that earns more, and only value.anytime is withheld"}
        from: {type: string, format: date}
        to: {type: string, format: date, description: included}
        leader: {$ref: "#/components/schemas/DaysOfVariant"}
        rival: {$ref: "#/components/schemas/DaysOfVariant"}
    LastDays:
      type: object
      description: "present if a challenger without a verdict clearly differs from the champion on the newest days, and the earlier days hide that. It is no verdict: the yeses of one may just be slower"
      required: [from, rate, championRate]
      properties:
        from: {type: string, format: date}
        rate: {type: number, format: double}
        championRate: {type: number, format: double}
    DaysOfVariant:
      type: object
      description: what a variant had on the days of a warning
      required: [variant, samples, rate, otherRate]
      properties:
        variant: {type: string}
        samples: {type: integer, format: int64}
        rate: {type: number, format: double}
        otherRate: {type: number, format: double, description: on the other days}
        mean: {type: number, format: double, description: "with value_changed, what a sample earned; absent if 0"}
        otherMean: {type: number, format: double, description: the same on the other days}
    LateAnswers:
      type: object
      description: "answers that came after the reward windows of their decisions, and yeses after a no to their decision; they are not among the samples; absent unless some variant has one"
      required: [answers, positives, value, rate, mean, warning]
      properties:
        answers: {type: integer, format: int64, description: "those that would have been the label of their decision; a no is left out where silence counted as one"}
        positives: {type: integer, format: int64}
        value: {type: number, format: double, description: "sum of the late conversion values, also of decisions that had their label in time"}
        rate: {type: number, format: double, description: the variant's rate with the late answers that have come so far}
        mean: {type: number, format: double, description: the variant's mean value with them}
        warning: {type: boolean, description: "late answers could change the comparison with the champion. anytime then says only what holds with and without them, and autoPromote does not promote the variant"}
    VariantValue:
      type: object
      description: "what a variant earns; absent unless a sample of some variant has a conversionValue. anytime bounds this uplift, and is absent for the champion and where there is nothing to compare. autoPromote wants it conclusive and above 0"
      required: [mean, uplift]
      properties:
        mean: {type: number, format: double, description: conversion value of a sample; one without a value counts as 0}
        uplift: {type: number, format: double, description: of the mean over the champion's}
        missing: {type: boolean, description: "this variant or the champion has positive samples, but no value. There is no anytime then; absent: false"}
        anytime: {$ref: "#/components/schemas/AnytimeComparison"}
        uncounted: {$ref: "#/components/schemas/UncountedValues"}
    UncountedValues:
      type: object
      description: "values that are not in the mean: those of further successes of one type for a decision, which may be retries, and values below 0 of outcomes that are no successes. Absent unless some variant has one. A verdict must hold with and without them"
      required: [sum, mean, warning]
      properties:
        sum: {type: number, format: double}
        mean: {type: number, format: double, description: the variant's mean value with them and the late answers}
        warning: {type: boolean, description: "they could change the comparison with the champion. The value is then not decided, and the variant is not promoted"}
    SampleRatio:
      type: object
      description: "sample ratio mismatch, by a χ² test against the split: srm of the customers assigned, answers of the samples"
      required: [chiSquare, pValue, warning]
      properties:
        chiSquare: {type: number, format: double}
        pValue: {type: number, format: double}
        warning: {type: boolean, description: p below 0.001}
    ShadowModel:
      type: object
      required: [variant, modelId, samples, mean, stdDev, histogram, meanDifference, meanAbsDifference, psi]
      properties:
        variant: {type: string}
        modelId: {type: string}
        samples: {type: integer, format: int64}
        mean: {type: number, format: double}
        stdDev: {type: number, format: double}
        histogram: {type: array, items: {type: integer, format: int64}, minItems: 20, maxItems: 20, description: "counts of scores in 20 equal parts of 0 to 1"}
        meanDifference: {type: number, format: double, description: from the champion's score of the same request}
        meanAbsDifference: {type: number, format: double}
        psi: {type: number, format: double, description: population stability index against the champion's scores}
    ShadowScores:
      type: object
      required: [share, dropped, models]
      properties:
        share: {type: number, format: double, description: of the requests that are scored by all models}
        dropped: {type: integer, format: int64, description: requests of all experiments that found no room in the node's queue}
        models:
          type: array
          items: {$ref: "#/components/schemas/ShadowModel"}
    ExperimentDay:
      type: object
      required: [date, variants]
      properties:
        date: {type: string, format: date}
        variants: {type: array, items: {$ref: "#/components/schemas/VariantDay"}}
    VariantDay:
      type: object
      required: [variant, samples, positives, rate, ciLower, ciUpper]
      properties:
        variant: {type: string}
        samples: {type: integer, format: int64}
        positives: {type: integer, format: int64}
        repeated: {type: integer, format: int64, description: "positives without a decisionId, of customers who had said yes to the offer before, and never no"}
        rate: {type: number, format: double}
        ciLower: {type: number, format: double, description: "Wilson's interval of 95 %, as if all outcomes of the day were independent"}
        ciUpper: {type: number, format: double}
    ExperimentResults:
      type: object
      required: [experimentId, status, startedAt, variants, srm, answers, shadow]
      properties:
        experimentId: {type: string}
        status: {$ref: "#/components/schemas/ExperimentStatus"}
        startedAt: {type: [string, "null"], format: date-time}
        variants:
          type: array
          items: {$ref: "#/components/schemas/VariantResult"}
        srm: {$ref: "#/components/schemas/SampleRatio"}
        answers: {$ref: "#/components/schemas/SampleRatio"}
        countedSince: {type: string, format: date-time, description: "the last change of the split: `variants` has only what was decided since then, and for 30 days only a part of the earlier customers; absent: since the start"}
        orderWarning: {$ref: "#/components/schemas/DaysWarning"}
        mixedSplits: {type: boolean, description: "an older build changed the split and went on counting; there is no verdict until the next change"}
        shadow: {$ref: "#/components/schemas/ShadowScores"}
        days:
          type: array
          description: "with by=day: the days on which a variant had an outcome, in UTC, newest first"
          items: {$ref: "#/components/schemas/ExperimentDay"}
    FamilyList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/Family"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    OutcomeTypeList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/OutcomeType"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    KeyList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/Key"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    TenantList:
      type: object
      required: [data, pagination]
      properties:
        data:
          type: array
          items: {$ref: "#/components/schemas/TenantInfo"}
        pagination: {$ref: "#/components/schemas/Pagination"}
    ModelFiguresList:
      type: object
      required: [data]
      properties:
        data: {type: array, items: {$ref: "#/components/schemas/ModelFigures"}}
    AlertList:
      type: object
      required: [data, pagination]
      properties:
        data: {type: array, items: {$ref: "#/components/schemas/ModelAlert"}}
        pagination: {$ref: "#/components/schemas/Pagination"}
    EvidenceList:
      type: object
      required: [data, pagination]
      properties:
        data: {type: array, items: {$ref: "#/components/schemas/Evidence"}}
        pagination: {$ref: "#/components/schemas/Pagination"}
    UpgradedModel:
      type: object
      required: [upgraded, experiment]
      properties:
        upgraded: {$ref: "#/components/schemas/Model"}
        experiment:
          description: null unless it was asked for
          oneOf:
            - {type: "null"}
            - {$ref: "#/components/schemas/Experiment"}
    AuditLog:
      type: object
      required: [logs, total, page, limit]
      properties:
        logs: {type: array, items: {$ref: "#/components/schemas/AuditEntry"}}
        total: {type: integer, format: int64, minimum: 0, description: how many match}
        page: {type: integer, format: int64, minimum: 1}
        limit: {type: integer, minimum: 1, maximum: 100}
    AuditVerification:
      type: object
      required: [intact, verified]
      properties:
        intact: {type: boolean}
        verified: {type: integer, format: int64, minimum: 0, description: "entries in order, from the oldest on"}
        brokenAtId: {type: string, description: the first entry that is not}
