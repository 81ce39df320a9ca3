# ./build runs this. FREERTOS, LWIP and MBEDTLS are the folders of their sources.
cmake_minimum_required(VERSION 3.21)
project(devices C)
find_package(TomDevice REQUIRED)

if(CMAKE_CROSSCOMPILING)
  set(PORT ${FREERTOS}/portable/GCC/ARM_CM4F)
  file(GLOB LWIP_SOURCES ${LWIP}/src/core/*.c ${LWIP}/src/core/ipv4/*.c ${LWIP}/src/netif/ethernet.c)
  add_library(system OBJECT ${LWIP_SOURCES} ${FREERTOS}/tasks.c ${FREERTOS}/list.c ${PORT}/port.c)
  target_include_directories(system PUBLIC board ${LWIP}/src/include ${FREERTOS}/include ${PORT})
endif()

add_library(sha256 OBJECT ${MBEDTLS}/library/sha256.c ${MBEDTLS}/library/platform_util.c)
target_include_directories(sha256 SYSTEM PUBLIC ${MBEDTLS}/include)
target_compile_definitions(sha256 PUBLIC MBEDTLS_CONFIG_FILE="${CMAKE_SOURCE_DIR}/board/mbedtls_options.h")

# The package's target is the variant without records. A project with one program sets TOM_DEVICE_VARIANT instead.
get_target_property(archive tom::device IMPORTED_LOCATION)
string(REPLACE radio-udp.a radio-records-udp.a archive "${archive}")
add_library(device_with_records INTERFACE)
target_link_libraries(device_with_records INTERFACE "${archive}")
target_include_directories(device_with_records INTERFACE $<TARGET_PROPERTY:tom::device,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_options(device_with_records INTERFACE LINKER:--gc-sections)
target_compile_definitions(device_with_records INTERFACE WITH_RECORDS)

# The sizes hold on the microcontroller. The link fails if a program outgrows its RAM.
function(add_program name source library ram_kib stack_kib)
  add_executable(${name} ${source} device.c ring.c board/emulated.c)
  target_include_directories(${name} PRIVATE board)
  target_compile_options(${name} PRIVATE -Wall -Wextra -Werror -Wno-unused-parameter)
  target_link_libraries(${name} PRIVATE ${library})
  target_link_options(${name} PRIVATE LINKER:--fatal-warnings)
  if(CMAKE_CROSSCOMPILING)
    target_sources(${name} PRIVATE board/board.c board/network.c)
    target_compile_definitions(${name} PRIVATE STACK_KIB=${stack_kib})
    target_link_libraries(${name} PRIVATE system)
    target_link_options(${name} PRIVATE -nostartfiles --specs=nano.specs LINKER:--defsym=ram_kib=${ram_kib}
      LINKER:-T${CMAKE_SOURCE_DIR}/board/link.ld)
  else()
    target_sources(${name} PRIVATE board/pc.c)
  endif()
endfunction()

add_program(sensor sensor.c tom::device 32 10)
# These write to the flash in a callback, on top of the library's stack.
add_program(switch switch.c device_with_records 38 12)
add_program(logger logger.c tom::device 36 11)
add_program(update update.c tom::device 36 11)
target_link_libraries(update PRIVATE sha256)

# The same for a bootloader that expects the image at the slot's start.
add_program(update_at_start update.c tom::device 36 11)
target_link_libraries(update_at_start PRIVATE sha256)
target_compile_definitions(update_at_start PRIVATE FLASH_IMAGE_OFFSET=0)
