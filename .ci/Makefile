# Which jobs each tier of the gate has, and in which order they run. Start it with .ci/run.
# A job is a step with its arguments, joined by `+`. README.md says what each step checks.

# $(call each,STEP,ARGUMENTS): one job for each argument.
each = $(addprefix $1+,$2)
# $(call in_turn,JOBS): each job waits for the one before it.
in_turn = $(if $(word 2,$1),$(eval $(word 2,$1): $(firstword $1))$(call in_turn,$(wordlist 2,$(words $1),$1)))

QUICK := format spec sizes rooms floors versions one_build verdict python added
COMPAT := $(call each,compat,data nodes libraries commands interfaces)
# $(call cases_in,FOLDER): a folder that was renamed or emptied must not drop out in silence.
cases_in = $(or $(patsubst ../%,%,$(wildcard ../checks/cases/$1[0-9]*.sh)),$(error checks/cases/$1 has no cases))
CASE_FILES := $(foreach folder,scripts/ everyday/ ./ guards/ proxy/ presence/ simulator/,$(call cases_in,$(folder)))
CASES := $(call each,cases,$(subst /./,/,$(CASE_FILES)))
CONFORMANCE := $(call each,conformance,released python rust c go)
HUNT := $(call each,hunt,1..30 1..20+--twins)
WEB_IN_NODE := $(call each,web_smoke,node sdk local sends readers restart codes)
WEB_IN_BROWSER := $(call each,web_smoke,demo packages)
PORTS := $(call each,ports,rust c go skeletons)

# The steps with several jobs.
compat: $(COMPAT) compat+features compat+browser ; @:
cases: $(CASES) ; @:
conformance: $(CONFORMANCE) ; @:
hunt: $(HUNT) ; @:
web_smoke: $(WEB_IN_NODE) $(WEB_IN_BROWSER) ; @:
ports: $(PORTS) ; @:

ifeq ($(MAKECMDGOALS),check)
  MAIN := $(QUICK) lints bare protocol_tests
endif

ifeq ($(MAKECMDGOALS),merge)
  # The lints come first, so that they fail first. Beside the waiting jobs, a page would take minutes to open.
  MAIN := $(QUICK) paths deny book lints docs first_command build protocol_tests tests compat+browser $(WEB_IN_BROWSER)
  BUILDS := tools javascript_build c_build firmware_builds
  BACKGROUND := $(BUILDS) bare sim_smoke $(HUNT)
  # Longest first.
  WAITING := ledger matrix $(CONFORMANCE) $(COMPAT) wheel doors_smoke sensor bridge c javascript $(CASES) $(WEB_IN_NODE)
  WAITING += nat_smoke recording footprint api examples

  sim_smoke: build
  compat+browser: javascript_build
  $(WAITING): $(lastword $(MAIN)) $(lastword $(BUILDS))
endif

ifeq ($(MAKECMDGOALS),release)
  MAIN := workflows compat+features $(PORTS) manual natlab carriers radio mcp groups files firmware archives devices
  MAIN += programs crates dist routers
  BACKGROUND := engines sim mutants fuzz instructions coverage spin verifpal constant_time
  ALONE := nat_goals throughput load web
endif

# Hosted CI gives each of these a machine of its own.
WEEKLY := large soak cluster data_sets device_hunt mixed $(call each,ports,python python_tests released) all_mutants
WEEKLY += advisories features workspace benches boards all_bare all_routers systems home_assistant readme
WEEKLY += hunt+31..70 wheel_large links beside_tcp ignored timed

ifeq ($(MAKECMDGOALS),weekly)
  ALONE := $(WEEKLY)
endif

ifeq ($(MAKECMDGOALS),night)
  MAIN := long_hunt long_ledger
endif

$(call in_turn,$(MAIN))
$(call in_turn,$(BACKGROUND))
$(call in_turn,$(ALONE))
$(firstword $(ALONE)): $(MAIN) $(BACKGROUND)
# At 19, a job that holds one of cargo's locks would keep the others waiting for minutes.
$(BACKGROUND): private NICENESS := 10
NICENESS := 0

check merge release weekly night: $(MAIN) $(BACKGROUND) $(WAITING) $(ALONE) ; @:

list_weekly: ; @echo $(WEEKLY)

Makefile: ;

%: ; @nice -n $(NICENESS) ./job $(subst +, ,$@)
