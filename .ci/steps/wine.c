// What Wine 8 lacks and Windows 10 has. Built as bcryptprimitives.dll, which Rust programs load for random bytes.
#include <winsock2.h>
#include <windows.h>
#include <ntsecapi.h>
#include <ws2tcpip.h>

enum { RECVECN = 50 };

__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE bytes, SIZE_T len) { return RtlGenRandom(bytes, len); }

// Windows answers this for an IPv4 socket too.
static int WSAAPI get_option(SOCKET socket, int level, int name, char *value, int *len) {
    int result = getsockopt(socket, level, name, value, len);
    return level == IPPROTO_IPV6 && name == IPV6_V6ONLY ? 0 : result;
}

static int WSAAPI set_option(SOCKET socket, int level, int name, const char *value, int len) {
    int is_ecn = (level == IPPROTO_IP || level == IPPROTO_IPV6) && name == RECVECN;
    return is_ecn ? 0 : setsockopt(socket, level, name, value, len);
}

// Points the program's import of a function of Winsock at another.
static void replace(const char *name, void *with) {
    BYTE *base = (BYTE *)GetModuleHandleA(NULL);
    IMAGE_NT_HEADERS *headers = (IMAGE_NT_HEADERS *)(base + ((IMAGE_DOS_HEADER *)base)->e_lfanew);
    DWORD imports = headers->OptionalHeader.DataDirectory[IMAGE_DIRECTORY_ENTRY_IMPORT].VirtualAddress, old;
    void *original = (void *)GetProcAddress(GetModuleHandleA("ws2_32"), name);
    for (IMAGE_IMPORT_DESCRIPTOR *library = (void *)(base + imports); library->Name; library++)
        for (void **entry = (void **)(base + library->FirstThunk); *entry; entry++)
            if (*entry == original && VirtualProtect(entry, sizeof *entry, PAGE_READWRITE, &old)) *entry = with;
}

BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, LPVOID reserved) {
    if (reason == DLL_PROCESS_ATTACH) {
        replace("getsockopt", get_option);
        replace("setsockopt", set_option);
    }
    return TRUE;
}
