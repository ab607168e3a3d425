/**
 * Handles an operator's commands that move addresses between directors: switchovers, and drains of
 * a director or a site.
 *
 * <p>{@link HandoverCommandHandler} passes each command to the director, which decides and performs
 * the move, and blocks the client's thread until the outcome arrives. {@link
 * StrandedConnectionReporter} adds to the response how many connections of local programs break.
 * {@link DrainFiles} and {@link SiteDrainFile} store the result, so that a restart does not undo
 * the move. {@link SiteHealthFileWriter} publishes the health of the site's addresses for DNS
 * servers.
 */
@NullMarked
package dev.sluice.daemon.command;

import org.jspecify.annotations.NullMarked;
