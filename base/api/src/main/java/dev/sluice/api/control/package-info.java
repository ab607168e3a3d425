/**
 * Both sides of the control socket, the Unix domain socket over which the {@code sluice} commands
 * talk to the daemon. Each request and each response is one line of JSON.
 *
 * <p>In the daemon, {@code ControlServer} opens a {@code ControlAcceptor} for each socket. The
 * acceptor starts a thread with a {@code ControlClientSession} for each client. The session parses
 * the requests, passes them to {@code DaemonApi} and streams the responses back.
 *
 * <p>In a command, {@code ControlClient} sends the requests through a {@code DaemonSocket}. That
 * socket's watchdog thread ends the wait if the daemon's process is stuck.
 */
@NullMarked
package dev.sluice.api.control;

import org.jspecify.annotations.NullMarked;
