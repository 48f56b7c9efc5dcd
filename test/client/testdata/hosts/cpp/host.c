/* Loads another vendor's plug-in and then ours, with all symbols global: host THEIRS OURS VERSION */
#include <assert.h>
#include <dlfcn.h>
#include <string.h>

static void *call(void *plugin, const char *name) { return ((void *(*)(void))dlsym(plugin, name))(); }

int main(int count, char **arguments) {
    assert(count == 4);
    void *theirs = dlopen(arguments[1], RTLD_NOW | RTLD_GLOBAL);
    void *ours = dlopen(arguments[2], RTLD_NOW | RTLD_GLOBAL);
    assert(theirs && ours);
    assert(strcmp(call(theirs, "library_version"), arguments[3]) != 0);
    assert(strcmp(call(ours, "library_version"), arguments[3]) == 0);
    assert(call(theirs, "inline_function") != call(ours, "inline_function"));
    return ((int (*)(void))dlsym(ours, "work"))();
}
