# With package.mk, as much of OpenWrt's build system as ../Makefile needs, for building without the SDK.
INCLUDE_DIR:=$(TOPDIR)
INSTALL_DIR:=install -d -m0755
INSTALL_BIN:=install -m0755
INSTALL_CONF:=install -m0600
