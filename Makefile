# Every program comes from node_modules, the pinned Node too: a clone needs make and any npm.
export PATH := $(CURDIR)/node_modules/.bin:$(PATH)
# With the default shell, the make of macOS starts simple commands itself, and looks for them on the old PATH.
SHELL := bash
# Node with the newest real OpenBao that the engine has or can pull, unless OPENBAO_IMAGE names another.
WITH_OPENBAO := node --import ./scripts/default-openbao.ts
# What `make e2e` runs.
TIERS := e2e disruption
# The tests that LONG and FILES choose. The argument is the target's default for LONG.
selected = --long="$${LONG:-$(1)}" --files="$$FILES"

.DEFAULT_GOAL := help
.PHONY: help
help: ## Lists these targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-16s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: packages
packages: node_modules/.package-lock.json
	@scripts/link-node.sh
node_modules/.package-lock.json: package-lock.json
	@npm ci --include=dev --include=optional >&2
	@touch $@

.PHONY: changed check lint-workflows unit integration test e2e e2e-nodes long-files
changed: packages ## Before a commit: types, lint, format and the tests without servers, for what differs from SINCE=HEAD
	@node scripts/changed.ts --since="$${SINCE:-HEAD}" --long="$${LONG:-all}"
check: packages ## Types, lint and format
	npm run check
lint-workflows: packages ## Checks the GitHub workflows with actionlint
	node scripts/lint-workflows.ts
unit: packages ## Unit tests, with coverage
	node scripts/run-tests.ts unit $(call selected,all)
integration: packages ## Integration tests against real servers
	$(WITH_OPENBAO) scripts/requirements.ts test
	$(WITH_OPENBAO) scripts/run-tests.ts integration $(call selected,all)
test: packages ## Unit tests, simulation and a few tests on real servers; LONG=all adds the long files, FILES=executor/copy picks
	$(WITH_OPENBAO) scripts/requirements.ts test $(call selected,none)
	$(WITH_OPENBAO) scripts/run-tests.ts unit simulation integration $(call selected,none)
e2e: packages ## End-to-end tests in a Kubernetes cluster; SHARD=1/4 runs a quarter, KEEP=1 leaves what they made
	$(WITH_OPENBAO) scripts/requirements.ts e2e
	$(WITH_OPENBAO) scripts/run-tests.ts $(TIERS) --shard "$$SHARD" $(call selected,all)
e2e-nodes: packages ## End-to-end tests in which nodes die, are cut off and are drained, in a cluster with three workers
	$(WITH_OPENBAO) scripts/requirements.ts e2e
	$(WITH_OPENBAO) scripts/run-tests.ts nodes $(call selected,all)
long-files: packages ## Lists the long test files of today's turn; LONG=1 to 8, or all, those of others
	@node scripts/long-files.ts "$${LONG:-today}"

.PHONY: simulation simulate oracles
simulation: packages ## The simulation's fixed seeds, and each case that has ever failed
	node scripts/run-tests.ts simulation $(call selected,all)
simulate: packages ## Looks for faults in simulated histories: SEED=1 DURATION=10m; REPLAY=… plays one again
	@node simulation/cli/simulate.ts --seed="$$SEED" --duration="$$DURATION" --shrink="$$SHRINK" --histories="$$HISTORIES" --site="$$SITE" --replay="$$REPLAY" --verbose="$$VERBOSE"
oracles: packages ## Property tests with fresh seeds, for ORACLE_SECONDS=30 each
	ORACLE_SECONDS=$${ORACLE_SECONDS:-30} node scripts/run-tests.ts unit --files="$$(grep -rl --include='*.test.ts' 'forAll(' src | grep -v /testing/)"

.PHONY: conformance
conformance: packages ## Runs all tests, and holds every promise to them; CHART=… VERSION=… gives a candidate its verdict
	$(WITH_OPENBAO) scripts/requirements.ts e2e
	$(WITH_OPENBAO) scripts/conformance.ts --chart '$(CHART)' --version '$(VERSION)'

.PHONY: responses
responses: packages ## Records the responses of an OpenBao for unit tests: OPENBAO_IMAGE=openbao/openbao:2.6.2
	node integration/responses/record.ts --source '$(SOURCE)'

.PHONY: demo quickstart bench bench-scale
demo: packages ## In Kubernetes: installs a cluster, backs it up, loses it, and brings it back
	$(WITH_OPENBAO) scripts/demo.ts
quickstart: packages ## Without a cluster: backs up a temporary server to a folder, deletes a secret, and gets it back
	@node scripts/quickstart.ts
bench: images ## Measures backups against curl reading the same snapshot
	$(WITH_OPENBAO) integration/bench/bench.ts
bench-scale: packages ## Measures one operator with 400 clusters in 200 namespaces
	$(WITH_OPENBAO) integration/bench/scale.ts

.PHONY: images nightly-image engine engine-stop
images: packages ## Pulls or builds the images of the test servers
	$(WITH_OPENBAO) scripts/images.ts
nightly-image: packages ## Prints the image of OpenBao's latest nightly build
	@node scripts/nightly-image.ts
engine: packages ## Finds a Docker engine, and says how to use it
	@node scripts/engine.ts start
engine-stop: packages ## Ends the private engine of scripts/fallback, if one runs
	@node scripts/engine.ts stop

.PHONY: kind-up kind-down kind-status kind-plan
kind-up: packages ## Creates a Kubernetes cluster, with kubectl and helm, and says how to use it; NODES=3 one with three workers
	@$(WITH_OPENBAO) scripts/kind.ts up
kind-down: packages ## Removes that cluster; what it was made of stays
	@node scripts/kind.ts down
kind-status: packages ## Shows the cluster's node and pods
	@$(WITH_OPENBAO) scripts/kind.ts status
kind-plan: packages ## Says what kind-up would pull, build and create, and why
	@$(WITH_OPENBAO) scripts/kind.ts up --plan

.PHONY: push app-images bundle archive docs release release-version
push: packages ## Pushes our two images, and prints the helm command: REGISTRY=registry.example.com/team PLATFORM=linux-amd64
	@node scripts/push.ts "$$REGISTRY" "$$PLATFORM"
app-images: packages ## Builds the images of the operator and the backup executor
	node scripts/app-images.ts
bundle: packages ## Bundles each program into dist/, with its Node
	node scripts/bundle.ts
archive: packages ## Packs the programs with their Node, and prints the path; PLATFORM=linux-arm64 for another machine
	@node scripts/release/archives.ts "$$PLATFORM"
release: packages ## Builds a candidate into release/; REGISTRY=ghcr.io/example publishes it, after its conformance
	node scripts/release.ts $(if $(filter undefined,$(origin REGISTRY)),,"$$REGISTRY")
release-version: packages ## Prints the version, and fails unless TAG=v0.7.0 names it
	@node scripts/tagged-version.ts "$$TAG"
docs: packages ## Makes reference pages and CRDs from the code
	node scripts/docs.ts

.PHONY: clean clean-cache
clean: packages ## Removes what tests have left, dist/ and the private engine's processes
	node scripts/clean.ts
clean-cache: packages ## Does that, and removes what is kept for later runs and other clones
	node scripts/clean.ts --cache
