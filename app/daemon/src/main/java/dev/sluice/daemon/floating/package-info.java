/** Makes the director's calls to the providers of floating addresses. */
@NullMarked
package dev.sluice.daemon.floating;

import org.jspecify.annotations.NullMarked;
