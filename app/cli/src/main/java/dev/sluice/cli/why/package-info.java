/**
 * The commands that explain the daemon's decisions. {@code why} explains the state of an instance,
 * a VIP, a server or a service; {@code which} shows the server that a client would get; and {@code
 * trace} shows what happens to each packet. The daemon supplies the facts over its control socket,
 * and these classes format them.
 */
@NullMarked
package dev.sluice.cli.why;

import org.jspecify.annotations.NullMarked;
