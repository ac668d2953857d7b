// Linked into the static Linux programs.
//
// To look up a host or a user, glibc loads the plugins that /etc/nsswitch.conf names, such as
// libnss_myhostname.so. A plugin belongs to the machine's own glibc version, and can crash a program
// that is statically linked with another. This selects only the lookups that are built in.

#include <nss.h>

__attribute__((constructor)) static void use_built_in_lookups(void) {
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
}
