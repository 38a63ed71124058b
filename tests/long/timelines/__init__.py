"""Stories with several timelines, and a judge of what each command restores. See README.md."""
