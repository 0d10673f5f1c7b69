@import io.ringdaemon.web.page.EventsPage
@param EventsPage page
@template.layout(frame = page.frame(), content = @`
<div class="title"><h1>Events</h1><p>What happened in the ring <a href="${page.action()}"><bdi>${page.ring()}</bdi></a>: up to 500 events, newest first, in UTC</p></div>
<form method="get" action="${page.action()}" class="filter" role="search">
<input type="hidden" name="events" value="all">
<label for="q">Search</label>
<input id="q" name="q" value="${page.search()}" placeholder="e.g. down" autocomplete="off" spellcheck="false">
<button>Search</button>
</form>
<section aria-label="Events" data-key="events">
@if(page.events().isEmpty() && !page.search().isEmpty())<p>Nothing matches the search.</p>@else@template.events(events = page.events())@endif
</section>
`)
