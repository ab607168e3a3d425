/**
 * The core thread, which is the single thread that runs the director and owns the data plane.
 * {@link CoreThread} lets other threads submit tasks to it. {@link DirectorLoop} is the event loop
 * on that thread: it passes the drivers' inputs to the director, and executes the effects that the
 * director returns.
 */
@NullMarked
package dev.sluice.daemon.loop;

import org.jspecify.annotations.NullMarked;
