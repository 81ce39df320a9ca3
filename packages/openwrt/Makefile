# An OpenWrt package of a static binary from packages/build. Copy that to files/tom, or name it in TOM_BINARY.

include $(TOPDIR)/rules.mk

PKG_NAME:=tom
PKG_VERSION:=0.8.0
PKG_RELEASE:=1
PKG_LICENSE:=MIT
TOM_BINARY?=./files/tom

include $(INCLUDE_DIR)/package.mk

define Package/tom
  SECTION:=net
  CATEGORY:=Network
  TITLE:=Node of ToM, The Open Messaging
  USERID:=tom:tom
endef

define Package/tom/description
  Sends, receives and relays end-to-end encrypted messages without a server.
endef

define Package/tom/conffiles
/etc/config/tom
endef

define Build/Compile
endef

define Package/tom/install
	$(INSTALL_DIR) $(1)/usr/bin $(1)/etc/init.d $(1)/etc/config $(1)/lib/upgrade/keep.d
	$(INSTALL_BIN) $(TOM_BINARY) $(1)/usr/bin/tom
	$(INSTALL_BIN) ./files/tom.init $(1)/etc/init.d/tom
	$(INSTALL_CONF) ./files/tom.config $(1)/etc/config/tom
	echo /etc/tom/ >$(1)/lib/upgrade/keep.d/tom
endef

$(eval $(call BuildPackage,tom))
