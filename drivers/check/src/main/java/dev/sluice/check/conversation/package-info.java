/** One exchange of a check with a server, without sockets: bytes in, bytes out, a verdict. */
@NullMarked
package dev.sluice.check.conversation;

import org.jspecify.annotations.NullMarked;
