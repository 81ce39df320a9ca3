# find_package(TomDevice) defines the target tom::device. Set TOM_DEVICE_TARGET to a folder of lib/ first, and
# TOM_DEVICE_VARIANT to radio-records-udp if the device keeps records. A build for a PC with Linux needs no target.
get_filename_component(_tom_root "${CMAKE_CURRENT_LIST_DIR}" DIRECTORY)
if(NOT TOM_DEVICE_TARGET AND CMAKE_SYSTEM_NAME STREQUAL "Linux")
  set(TOM_DEVICE_TARGET ${CMAKE_SYSTEM_PROCESSOR}-unknown-linux-gnu)
endif()
if(NOT TOM_DEVICE_VARIANT)
  set(TOM_DEVICE_VARIANT radio-udp)
endif()
set(_tom_archive "${_tom_root}/lib/${TOM_DEVICE_TARGET}/libtom-${TOM_DEVICE_VARIANT}.a")

if(NOT EXISTS "${_tom_archive}")
  file(GLOB _tom_archives RELATIVE "${_tom_root}/lib" "${_tom_root}/lib/*/*.a")
  set(TomDevice_FOUND FALSE)
  set(TomDevice_NOT_FOUND_MESSAGE "Set TOM_DEVICE_TARGET and TOM_DEVICE_VARIANT to match one of: ${_tom_archives}")
elseif(NOT TARGET tom::device)
  add_library(tom::device STATIC IMPORTED)
  set_target_properties(tom::device PROPERTIES
    IMPORTED_LOCATION "${_tom_archive}"
    INTERFACE_INCLUDE_DIRECTORIES "${_tom_root}/include"
    # This drops the link that the firmware does not start.
    INTERFACE_LINK_OPTIONS "LINKER:--gc-sections")
endif()
