# Writes the package's files to $(WORK)/data and its metadata to $(WORK)/control.

define control
Package: $(PKG_NAME)
Version: $(PKG_VERSION)-r$(PKG_RELEASE)
License: $(PKG_LICENSE)
Section: $(SECTION)
Require-User: $(USERID)
Architecture: $(ARCHITECTURE)
Description: $(strip $(Package/$(PKG_NAME)/description))
endef

define BuildPackage
$(Package/$(1))
all:
	$$(file >$(WORK)/control/control,$$(control))
	$$(file >$(WORK)/control/conffiles,$$(Package/$(1)/conffiles))
$(call Package/$(1)/install,$(WORK)/data)
endef
