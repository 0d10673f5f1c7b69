@import io.ringdaemon.web.page.RingPage
@param java.util.List<RingPage.EventRow> events
@if(events.isEmpty())
<p>No events yet.</p>
@else
<ol class="events">
@for(var event : events)
<li data-key="${event.at().machine()}"><time datetime="${event.at().machine()}" title="${event.at().utc()}">${event.at().clock()}</time> <span class="age">${event.at().relative()}</span> <span>@if(!event.ring().isEmpty())<bdi>${event.ring()}</bdi>: @endif@if(!event.instance().isEmpty())<b><bdi>${event.instance()}</bdi></b> @endif<bdi>${event.text()}</bdi>@if(!event.moved().isEmpty()) <span class="badge notice">${event.moved()}</span>@endif</span></li>
@endfor
</ol>
@endif
