@import io.ringdaemon.web.page.Table
@import io.ringdaemon.web.page.Timeline
@import io.ringdaemon.web.page.FeaturePage
@import io.ringdaemon.web.health.Wording
@param FeaturePage.View view
!{var page = view.page(); var findings = view.findings(); var mayChange = view.frame().visitor().mayChange(); var parent = page.item().flatMap(FeaturePage.Item::parent);}
@template.layout(frame = view.frame(), outcome = view.outcome(), content = @`
<div class="feature" data-every-beat>
<div class="title" data-key="title"><h1>@if(page.item().isPresent())<a href="${page.feature().path()}">${page.feature().title()}</a> / @endif@if(parent.isPresent())<a href="${parent.get().address().href()}"><bdi>${parent.get().name()}</bdi></a> / @endif<bdi>${view.frame().heading()}</bdi></h1><p>${page.subject()}</p></div>
<div data-key="verdict">
@if(!findings.isEmpty())
!{var first = findings.get(0);}
<section class="verdict ${first.level().style()}" aria-label="Health">
@template.headline(finding = first)
@template.advice(finding = first, details = view.details(first))
@if(!view.actions().isEmpty() && !mayChange)@template.signIn(frame = view.frame(), purpose = "make changes")
@elseif(!view.actions().isEmpty())<div class="act">@template.buttons(actions = view.actions(), address = view.shown(), size = "")<span>${Table.Action.effects(view.actions().stream())}</span></div>@endif
@if(findings.size() > 1)<ul class="findings">@for(var other : findings.subList(1, findings.size()))@template.finding(finding = other, details = view.details(other))@endfor</ul>@endif
</section>
@endif
</div>
@if(!page.tiles().isEmpty())@template.tiles(tiles = page.tiles())@endif
@if(page.item().isPresent())
!{var item = page.item().get();}
<div data-key="output">
@for(var output : item.outputs())
<h2>${output.title()}</h2>
<p class="sub"><bdi>${output.note()}</bdi></p>
@if(!output.text().isEmpty())<pre class="text" tabindex="0" role="region" aria-label="${output.title()}">${Wording.lines(output.text())}</pre>@endif
@endfor
</div>
@if(!item.timeline().equals(Timeline.NONE))
<h2>Time line</h2>
<div data-key="timeline">@template.timeline(timeline = item.timeline())</div>
@endif
@endif
@if(view.search().isPresent())
<form method="get" action="${view.address().path()}" class="filter" role="search">
@for(var field : view.address().query().entrySet())<input type="hidden" name="${field.getKey()}" value="${field.getValue()}">@endfor
<label for="q">Search</label>
<input id="q" name="q" value="${view.search().get()}" autocomplete="off" spellcheck="false">
<button>Search</button>
</form>
@endif
@for(var table : view.tables())
<section id="${table.id()}" aria-label="${table.title()}" data-key="table ${table.title()}">
<h2>${table.title()}</h2>
@if(table.rows().isEmpty())
<p>${table.empty()}</p>
@else
!{var actions = table.hasActions() && mayChange; var brief = table.isShort();}
<table class="${brief ? "short" : null}">
<thead><tr>@for(var column : table.columns())<th scope="col" class="${column.number() ? "number" : null}">${column.name()}</th>@endfor@if(actions)<th scope="col"><span class="vh">Actions</span></th>@endif</tr></thead>
<tbody>
@for(var row : table.rows())
<tr data-key="${row.key()}" class="${row.warning() ? "warning" : null}">
<th scope="row">@template.cell(cell = row.cells().get(0))</th>
@for(int i = 1; i < row.cells().size(); i++)
!{var column = table.columns().get(i); var cell = row.cells().get(i);}
<td data-label="${brief ? null : column.name()}" class="${column.number() ? "number " : ""}${brief ? cell.part() : ""}">@template.cell(cell = cell)</td>
@endfor
@if(actions)<td class="actions ${brief ? "wide-only" : ""}"><div>@template.buttons(actions = row.actions(), address = view.shown(), size = "small")</div></td>@endif
</tr>
@endfor
</tbody>
</table>
@if(actions && !table.effects().isEmpty())<p class="sub ${brief ? "beside-buttons" : ""}">${table.effects()}</p>@endif
@if(table.hasActions() && !mayChange)@template.signIn(frame = view.frame(), purpose = "make changes")@endif
@if(table.pages().isPresent())
!{var pages = table.pages().get();}
<nav class="pages" aria-label="Pages of ${table.title()}">
@if(!pages.first().isEmpty())<a href="${pages.first()}">First</a> <a rel="prev" href="${pages.previous()}">‹ Previous</a>@endif
<span>${pages.range()}</span>
@if(!pages.last().isEmpty())<a rel="next" href="${pages.next()}">Next ›</a> <a href="${pages.last()}">Last</a>@endif
</nav>
@endif
@endif
</section>
@endfor
@if(!view.notices().isEmpty())
<section aria-label="Notices" data-key="notices">
<h2>Notices</h2>
<ul class="findings">@for(var notice : view.notices())@template.finding(finding = notice, details = view.details(notice))@endfor</ul>
</section>
@endif
</div>
`)
