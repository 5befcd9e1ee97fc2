/* sanitized: whether this is a build with a sanitizer, which maps terabytes, starts threads of its
 * own and looks for leaks at the end: some limits on a process are not for it. */
#ifndef BASE_SANITIZED_H
#define BASE_SANITIZED_H

#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SANITIZED 1
#else
#define SANITIZED 0
#endif

#endif
