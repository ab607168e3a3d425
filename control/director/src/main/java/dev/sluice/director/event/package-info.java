/** What happens to a director, as values for the journal and its readers. */
@NullMarked
package dev.sluice.director.event;

import org.jspecify.annotations.NullMarked;
