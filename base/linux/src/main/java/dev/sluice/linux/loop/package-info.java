/**
 * The event loop on which sluice's drivers run, and the event sources that are not sockets. {@link
 * dev.sluice.linux.loop.EventLoop} combines epoll, timers and a task queue on one thread. The other
 * public classes wrap descriptors for file changes, named pipes and signals.
 */
@NullMarked
package dev.sluice.linux.loop;

import org.jspecify.annotations.NullMarked;
