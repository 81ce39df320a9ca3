# ./build runs this. FREERTOS and LWIP are the folders of their sources.
cmake_minimum_required(VERSION 3.21)
project(sensor C)
find_package(TomDevice REQUIRED)

set(PORT ${FREERTOS}/portable/GCC/ARM_CM4F)
file(GLOB LWIP_SOURCES ${LWIP}/src/core/*.c ${LWIP}/src/core/ipv4/*.c ${LWIP}/src/netif/ethernet.c)
add_library(system OBJECT ${LWIP_SOURCES} ${FREERTOS}/tasks.c ${FREERTOS}/list.c ${PORT}/port.c)
target_include_directories(system PUBLIC board ${LWIP}/src/include ${FREERTOS}/include ${PORT})

add_executable(sensor sensor.c board/board.c board/network.c)
target_compile_options(sensor PRIVATE -Wall -Wextra -Werror -Wno-unused-parameter)
target_link_libraries(sensor PRIVATE system tom::device)
target_link_options(sensor PRIVATE -nostartfiles --specs=nano.specs -T${CMAKE_SOURCE_DIR}/board/link.ld)
target_link_options(sensor PRIVATE LINKER:--fatal-warnings)
